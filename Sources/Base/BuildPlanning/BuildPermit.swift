package import SwarmCore
package import SwarmModel

/// What admission allows one build.
package struct BuildPermit: Sendable, Equatable {
    /// What the swarm's policies say about the build's stack and caller.
    package struct Policy: Sendable {
        package var forbidsHostPaths = false
        package var forbidsHostNetwork = false
        package var egressList: String?
        package var grantsMetadata = false
        /// Whether an admission level or an image policy applies, so that a name must not be forged.
        package var restrictsNames = false
        /// The build's names that another stack owns, or that a service outside the stack would run.
        package var takenNames: [String] = []

        package init() {}
    }

    package let forbidsHostPaths: Bool
    package let forbidsHostNetwork: Bool
    package let egressList: String?
    package let grantsMetadata: Bool

    /// The stack that a build belongs to. A limited caller need not name it, because the image's name tells.
    package static func stack(of options: BuildOptions, for principal: Principal) throws(SwarmError) -> String? {
        guard let stacks = principal.stacks else { return options.stack }
        // Of `a` and `a_b`, the longer one owns `a_b_web`.
        let inferred =
            options.names.isEmpty ? nil : stacks.last { stack in options.names.allSatisfy { belongs($0, to: stack) } }
        guard let stack = options.stack ?? inferred ?? stacks.first, stacks.contains(stack) else {
            throw refusal("\(principal) may build only for the stacks \(stacks.joined(separator: ", "))")
        }
        return stack
    }

    package init(_ options: BuildOptions, for principal: Principal, under policy: Policy) throws(SwarmError) {
        (forbidsHostPaths, egressList) = (policy.forbidsHostPaths, policy.egressList)
        grantsMetadata = policy.grantsMetadata
        forbidsHostNetwork = policy.forbidsHostNetwork || egressList != nil
        if forbidsHostNetwork, options.network == .host {
            throw Self.refusal("[host-network] the build asks for the node's network: use the default network")
        }
        // A name decides what other services run, and what an image policy allows.
        guard principal.stacks != nil || principal.role != .admin && policy.restrictsNames else { return }
        for name in options.names {
            guard let stack = options.stack else {
                throw Self.refusal("[name] under the swarm's policies, a build must belong to a stack: use --stack")
            }
            guard Self.belongs(name, to: stack) else {
                throw Self.refusal(
                    "[name] \(principal) cannot build \(name): use \(stack.lowercased())_NAME or "
                        + "\(stack.lowercased())/NAME, or leave image out of the stack file")
            }
            guard !policy.takenNames.contains(name) else {
                throw Self.refusal(
                    "[ownership] \(name) is reserved or in use outside stack \(stack): choose another name, or ask an "
                        + "admin to share it with the stacks that use it")
            }
        }
    }

    private static func belongs(_ name: String, to stack: String) -> Bool {
        guard let reference = ImageReference(name), reference.domain == ImageReference.defaultDomain else {
            return false
        }
        return ["_", "/"].contains { reference.familiarName.hasPrefix(stack.lowercased() + $0) }
    }

    private static func refusal(_ reason: String) -> SwarmError {
        SwarmError(.permissionDenied, "the build is not allowed: \(reason)")
    }
}
