import SwarmClient
import SwarmCore
import SwarmModel

/// What a manager has found out about a tag.
enum TagLookup: Sendable {
    case found(digest: String?, platforms: [Platform])
    case failed(SwarmError)

    /// `deployed` has the present spec of each service that is to get the tag, and nil for a new one. Throws only if
    /// the daemon cannot be reached.
    static func run(
        _ image: String, over deployed: [TaskSpec?], _ mode: ServiceLogin.Mode, _ client: EngineClient
    ) async throws(SwarmError) -> (lookup: TagLookup, need: ServiceLogin.Need) {
        let digests: Set<String?> = Set(deployed.map { $0?.digest(pinning: image) })
        let known: String? = digests.count == 1 ? digests.first ?? nil : nil
        let first: Attempt = try await Attempt(image, auth: mode.header(for: image), known: known, client)
        guard first.invitesLogin else { return (first.lookup, .none) }
        let doubt: ServiceLogin.Need = first.isShared ? .none : .possible
        guard mode == .automatic, let login = RegistryLogin.header(for: image) else { return (first.lookup, doubt) }
        let second: Attempt = try await Attempt(image, auth: login, known: known, client)
        guard case .failed(let error) = second.lookup else {
            let hasFailed: Bool = if case .failed = first.lookup { true } else { false }
            return (second.lookup, second.isShared ? .none : hasFailed ? .proven : .possible)
        }
        // A stale login says nothing about a tag that an open registry lacks.
        if error.refusal == .loginRefused, case .failed(let open) = first.lookup, open.refusal == nil {
            return (first.lookup, .none)
        }
        return (second.lookup, .possible)
    }

    private struct Attempt {
        var lookup: TagLookup
        var isShared: Bool = false
        var invitesLogin: Bool

        init(_ image: String, auth: String?, known: String?, _ client: EngineClient) async throws(SwarmError) {
            do throws(SwarmError) {
                let answer: ImageDistribution = try await client.distribution(image, registryAuth: auth, known: known)
                lookup = .found(
                    digest: answer.descriptor.digest.flatMap { $0.isEmpty ? nil : $0 },
                    platforms: (answer.platforms ?? []).map { Platform(architecture: $0.architecture, os: $0.os) })
                (isShared, invitesLogin) = (answer.isShared == true, answer.invitesLogin == true)
            } catch {
                guard !error.isUnreachable else { throw error }
                // Some registries say that a private repository does not exist.
                let mayBeHidden: Bool = error.code == .notFound && error.reason == nil
                lookup = .failed(error)
                invitesLogin = mayBeHidden || error.refusal == .loginRequired || error.refusal == .loginRefused
            }
        }
    }

    /// Adds the digest that was found to the task's image. `keepsPlatforms` leaves those that the task has.
    func pin(_ task: inout TaskSpec, over deployed: TaskSpec?, keepsPlatforms: Bool) {
        guard case .found(let digest?, var platforms) = self, let image = task.containerSpec?.image else { return }
        task.containerSpec?.image = "\(image)@\(digest)"
        if platforms.isEmpty, task.placement?.platforms != [], deployed?.digest(pinning: image) == digest {
            platforms = deployed?.placement?.platforms ?? []
        }
        guard !platforms.isEmpty, !keepsPlatforms || task.placement?.platforms ?? [] == [] else { return }
        var placement: Placement = task.placement ?? Placement()
        placement.platforms = platforms
        task.placement = placement
    }
}

extension TaskSpec {
    /// Nil unless the task's image is this tag, pinned to a digest.
    func digest(pinning tag: String) -> String? {
        guard var reference = ImageReference(containerSpec?.image ?? ""), let digest = reference.digest else {
            return nil
        }
        reference.digest = nil
        return reference.familiar == tag ? digest : nil
    }
}
