import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// Gives the service of the edge or of a tunnel a newer image, and takes it back if it does not run.
struct ImageUpdate {
    struct Target {
        var image: String
        /// Nil if unknown.
        var platforms: [Platform]?
    }

    static let flags: [Flag] =
        [Flag("image", .string, "Use this image (default: the newest in the present one's repository)")]
        + ServiceFlags.create.filter { ["no-resolve-image", "quiet", "with-registry-auth"].contains($0.name) }

    let invocation: Invocation
    let service: Service

    private var client: EngineClient { invocation.client }
    private var name: String { service.spec.name }
    var present: String { service.spec.taskTemplate.containerSpec?.image ?? "" }

    /// A rollback would otherwise undo more than this update.
    init(of service: Service, _ invocation: Invocation) throws {
        let name: String = service.spec.name
        guard !["updating", "paused", "rollback_started"].contains(service.updateStatus?.state ?? "") else {
            throw CommandFailure(
                "an earlier update of \(name) has not ended. `swarmctl explain \(name)` shows why, and "
                    + "`swarmctl service rollback \(name)` undoes it")
        }
        guard invocation.flags.isSet("image") || !invocation.isOn("no-resolve-image") else {
            throw CommandFailure("--no-resolve-image needs --image")
        }
        (self.invocation, self.service) = (invocation, service)
    }

    /// The image of `--image`, or else what the registry has in place of the present one.
    func lookUp() async throws -> Target {
        let given: String? = invocation.flag("image")
        guard let reference = ImageReference(given ?? present) else {
            throw CommandFailure("invalid image \((given ?? present).debugDescription): give NAME:TAG with --image")
        }
        if invocation.isOn("no-resolve-image") { return Target(image: reference.familiar) }
        let candidates: [ImageReference] = given == nil ? ShippedImage.successors(of: reference) : [reference]
        guard let last = candidates.last else {
            throw CommandFailure("the image of \(name) has no tag to look up: name the new one with --image")
        }
        for candidate in candidates.dropLast() {
            do { return try await resolve(candidate) } catch {
                invocation.console.complain(
                    "Warning: trying \(last.familiar) in place of \(candidate.familiar): \(error.message)")
            }
        }
        do { return try await resolve(last) } catch {
            let remedy: String =
                switch error.refusal {
                case .limit?: "Try again later."
                case .loginRefused?, .loginRequired?:
                    "If it is private, run `swarmctl login \(last.domain)`, and give --with-registry-auth."
                case nil: "For one that the nodes have without a registry, give --image and --no-resolve-image."
                }
            throw CommandFailure(
                "cannot look up \(last.familiar): \(error.message)\nThe image of \(name) is unchanged. \(remedy)")
        }
    }

    private func resolve(_ reference: ImageReference) async throws(SwarmError) -> Target {
        let found = try await client.distribution(reference.familiar, registryAuth: login(for: reference.familiar))
        var pinned: ImageReference = reference
        pinned.digest = reference.digest ?? found.descriptor.digest
        let platforms: [Platform] = (found.platforms ?? []).map { Platform(architecture: $0.architecture, os: $0.os) }
        return Target(image: pinned.familiar, platforms: platforms.isEmpty ? nil : platforms)
    }

    private func login(for image: String) -> String? {
        invocation.isOn("with-registry-auth") ? RegistryLogin.header(for: image) : nil
    }

    /// `base` is the service's spec, with any other change that the update needs.
    func apply(_ target: Target, to base: ServiceSpec) async throws {
        let (old, new): (ImageReference?, ImageReference?) = (ImageReference(present), ImageReference(target.image))
        guard old != new else { return invocation.console.print("Nothing is newer: \(name) keeps \(present).") }
        var spec: ServiceSpec = base
        spec.taskTemplate.containerSpec?.image = target.image
        spec.taskTemplate.placement?.platforms = target.platforms
        let warnings: [String] = try await ServiceUpdater.update(
            service, to: spec, registryAuth: login(for: target.image), using: client)
        for warning in warnings { invocation.console.complain(warning) }
        var cause: String = try await wait(from: service, isRollback: false)
        let now: Service = try await client.service(service.id)
        if now.spec.taskTemplate.containerSpec?.image == target.image {
            guard !cause.isEmpty else {
                let verb: String = now.updateStatus?.state == "updating" ? "Updating" : "Updated"
                return invocation.console.print("\(verb) \(name) from \(present) to \(target.image).")
            }
            try await ServiceVerbs.rollBack(now, invocation)
            cause += try await wait(from: now, isRollback: true)
        }
        throw CommandFailure(cause + "The update to \(target.image) failed, and \(name) went back to \(present).")
    }

    /// Returns the lines that say why it has failed.
    private func wait(from before: Service, isRollback: Bool) async throws -> String {
        try await Wait.problem {
            try await ServiceWait.run(service.id, name: name, from: before, invocation, isRollback: isRollback)
        }.map { $0 + "\n" } ?? ""
    }
}
