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
        _ image: String, over deployed: [TaskSpec?], auth: String?, _ client: EngineClient
    ) async throws(SwarmError) -> TagLookup {
        let digests: Set<String?> = Set(deployed.map { $0?.digest(pinning: image) })
        let known: String? = digests.count == 1 ? digests.first ?? nil : nil
        do throws(SwarmError) {
            let answer: ImageDistribution = try await client.distribution(image, registryAuth: auth, known: known)
            return .found(
                digest: answer.descriptor.digest.flatMap { $0.isEmpty ? nil : $0 },
                platforms: (answer.platforms ?? []).map { Platform(architecture: $0.architecture, os: $0.os) })
        } catch {
            guard !error.isUnreachable else { throw error }
            return .failed(error)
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
