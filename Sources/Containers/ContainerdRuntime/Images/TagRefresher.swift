import Logging
import RegistryClient
import SwarmCore
import SwarmModel

/// Brings a local tag up to date before a task starts. Whatever fails, the task can still use the local image.
actor TagRefresher {
    nonisolated let lookups = TagLookups()
    /// Tags whose failure has been logged, so that a node without a registry logs once and not for every task.
    private var failing: Set<String> = []
    private static let maximumFailing = 1024

    func refresh(_ local: ResolvedImage, as reference: ImageReference, registryAuth: String?, in images: ImageService)
        async
    {
        let name = reference.canonical
        do {
            if try await digest(of: reference, registryAuth: registryAuth, in: images) != local.targetDigest {
                try await images.taskPulls.pull(name, registryAuth: registryAuth, in: images)
            }
            failing.remove(name)
        } catch {
            if failing.count >= Self.maximumFailing { failing.removeAll() }
            guard failing.insert(name).inserted else { return }
            images.logger.warning(
                "failed to update an image from its registry; tasks use the local image",
                metadata: ["image": "\(reference.familiar)", "error": "\(error)"])
        }
    }

    /// The tag's digest in its registry, if that answers within the time that a starting task waits.
    func digest(of reference: ImageReference, registryAuth: String?, in images: ImageService) async throws(SwarmError)
        -> String
    {
        let source = try images.source(reference, registryAuth: registryAuth)
        let key = reference.canonical + " " + (registryAuth ?? "")
        return try await lookups.digest(key, registry: reference.domain) { () throws(SwarmError) in
            try await source.read { repository throws(SwarmError) in try await repository.resolve().digest }
        }.get()
    }
}
