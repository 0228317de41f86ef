package import SwarmCore

/// An image policy with its place in the store.
package struct StoredImagePolicy: Sendable, Equatable {
    private static let swarmName = "swarm"
    private static let stackPrefix = "s-"

    package let id: ObjectID
    package let version: UInt64
    /// Nil for the swarm's policy.
    package let stack: String?
    package fileprivate(set) var policy: ImagePolicy

    /// A policy that cannot be decoded throws, so that it refuses every image.
    package init(_ resource: CustomResource) throws(SwarmError) {
        let name = resource.spec.name
        (id, version) = (resource.id, resource.version.index)
        stack = name.hasPrefix(Self.stackPrefix) ? String(name.dropFirst(Self.stackPrefix.count)) : nil
        policy = try resource.spec.payload(as: ImagePolicy.self)
    }

    /// The name of the resource that holds the policy of a stack or, for nil, of the swarm.
    package static func resourceName(stack: String?) -> String { stack.map { stackPrefix + $0 } ?? swarmName }

    package static func title(stack: String?) -> String {
        stack.map { "the image policy of stack \($0)" } ?? "the swarm's image policy"
    }

    package var title: String { Self.title(stack: stack) }
}

/// The policies that apply to one service or container: the swarm's and its stack's. An image must pass both.
package struct ImageRequirements: Sendable, Equatable {
    /// The checks that a change to a service needs.
    package enum Extent: Sendable, Equatable {
        case nothing
        /// Only those that need no registry or scanner.
        case reference
        case everything

        /// A scale or a new label is not checked. A pinned image that a service already has is not verified again.
        package init(from old: ServiceSpec?, to new: ServiceSpec) {
            guard let image = new.taskTemplate.containerSpec?.image else {
                self = .nothing
                return
            }
            guard let old, old.taskTemplate.containerSpec?.image == image,
                old.labels?[StackLabel.namespace] == new.labels?[StackLabel.namespace]
            else {
                self = .everything
                return
            }
            let isPinned = ImageReference(image)?.digest != nil
            self = old.taskTemplate.meansSame(as: new.taskTemplate) ? .nothing : isPinned ? .reference : .everything
        }
    }

    package private(set) var policies: [StoredImagePolicy]

    /// `resource` finds an image policy by its resource name.
    package init(stack: String?, for caller: Principal? = nil, resource: (String) -> CustomResource?) throws(SwarmError)
    {
        let names = [StoredImagePolicy.resourceName(stack: nil), stack.map(StoredImagePolicy.resourceName)]
        policies = try names.compactMap { $0.flatMap(resource) }.map(StoredImagePolicy.init)
        // A deployer could give any service the exempt stack's label.
        guard let stack, let caller, caller.role == .admin, caller.stacks == nil else { return }
        for index in policies.indices where policies[index].policy.scanner?.exemptStack == stack {
            policies[index].policy.scanner = nil
        }
    }

    package var withoutScanners: ImageRequirements {
        var copy: ImageRequirements = self
        for index in policies.indices { copy.policies[index].policy.scanner = nil }
        return copy
    }

    package var isEmpty: Bool { policies.isEmpty }
    package var hasScanner: Bool { policies.contains { $0.policy.scanner != nil } }
    package var needsVerification: Bool { policies.contains { $0.policy.needsVerification } }

    /// Checks the allowed repositories and the digest, and lists every violation.
    @discardableResult package func checkReference(_ image: String) throws(SwarmError) -> ImageReference {
        guard !Self.mayBeImageID(image), let reference = ImageReference(image) else {
            throw Self.refusal(
                of: image, ["an image policy needs a name of the form [REGISTRY/]REPOSITORY:TAG, not an image ID"])
        }
        var violations: [String] = []
        for stored in policies {
            if let allow = stored.policy.allow,
                !allow.contains(where: { RepositoryPrefix($0)?.contains(reference) == true })
            {
                let shown = allow.prefix(8).joined(separator: ", ") + (allow.count > 8 ? " and others" : "")
                violations.append("\(stored.title) allows only images from \(shown), not \(reference.repository)")
            }
            if stored.policy.requireDigest == true, reference.digest == nil {
                violations.append("\(stored.title) requires a digest: use \(reference.familiar)@sha256:DIGEST")
            }
        }
        guard violations.isEmpty else { throw Self.refusal(of: image, violations) }
        return reference
    }

    /// The approval for an image that has passed the verification of all these policies.
    package func approval(of image: String) -> ImageApproval {
        let versions = policies.filter(\.policy.needsVerification).map { ($0.id, $0.version) }
        return ImageApproval(image: image, policyVersions: Dictionary(versions) { first, _ in first })
    }

    /// Whether the image is pinned, and was verified under exactly these versions of the policies.
    package func isApproved(_ image: String, by approval: ImageApproval?) -> Bool {
        !needsVerification || (ImageReference(image)?.digest != nil && approval == self.approval(of: image))
    }

    package static func refusal(of image: String, _ violations: [String]) -> SwarmError {
        let name = ImageReference(image) == nil ? String(image.prefix(300)).debugDescription : image
        return SwarmError(.permissionDenied, "image \(name) is not allowed: \(violations.joined(separator: "; "))")
    }

    /// A node resolves such a name to any local image whose ID starts with it, whatever its origin.
    private static func mayBeImageID(_ image: String) -> Bool {
        let digits = image.hasPrefix("sha256:") ? image.dropFirst("sha256:".count) : image[...]
        return digits.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
    }
}
