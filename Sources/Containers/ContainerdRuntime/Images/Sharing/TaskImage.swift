import Execution
import RegistryClient
import SwarmCore
import SwarmModel

/// Makes a task's image present, from this node, a registry or another node.
///
/// A digest comes from a manager if one offers it. For a tag the registry comes first, as it does for a local image.
struct TaskImage: Sendable {
    private static let maximumAttempts: Int = 3
    private static let retryDelay: Duration = .seconds(2)

    let images: ImageService
    let peers: any ImagePeers
    let key: ImageKey
    let reference: String
    let registryAuth: String?

    /// A rejected task fails an update, so a busy containerd or manager is asked again first.
    func ensure() async throws(SwarmError) {
        for attempt in 1...Self.maximumAttempts {
            do { return try await ensureOnce() } catch {
                guard error.isUnanswered, error.rpc != nil || error.underlying is Unanswered else { throw error }
                if attempt < Self.maximumAttempts, (try? await Task.sleep(for: Self.retryDelay)) != nil { continue }
                let subject: String = error.rpc == nil ? "" : "containerd did not answer: "
                throw SwarmError(
                    error.code, "cannot look up image \(reference): \(subject)\(error.description)",
                    reason: error.refusal == nil ? nil : error.reason)
            }
        }
    }

    private struct Unanswered: Error {}

    private func ensureOnce() async throws(SwarmError) {
        let local: ResolvedImage? = try await unlessMissing { try await images.use(reference) }
        if let local, local.origin.tagOwner == nil || !key.isTag { return try await ensureWithoutPeers() }
        // A node that has loaded the same archive needs no other node.
        if var tag = ImageReference(reference), let digest = tag.digest.take(),
            try await LocalTags(images).keep(digest, of: tag)
        {
            return try await ensureWithoutPeers()
        }
        let location: ImageLocation? = try? await peers.locate(key, thorough: local != nil)
        if let location, let image = location.image {
            guard image.digest != local?.targetDigest, await !isInRegistry() else {
                return try await ensureWithoutPeers()
            }
            return try await fetch(from: location)
        }
        if let local, let owner = local.origin.tagOwner, location?.managers.contains(owner) == true {
            // The manager from which this node copied the tag has removed it.
            try await images.keepImage(losing: key.name, to: "")
            try await images.deleteRecord(key.name, ifImageIs: local.id)
        }
        do { try await ensureWithoutPeers() } catch {
            guard error.reason != .diskFull, error.reason != .diskReadOnly, error.rpc == nil, !Task.isCancelled else {
                throw error
            }
            try await search(after: error)
        }
    }

    private func ensureWithoutPeers() async throws(SwarmError) {
        try await images.ensureFromRegistry(reference, registryAuth: registryAuth)
    }

    private func fetch(from location: ImageLocation) async throws(SwarmError) {
        try await PeerImageFetch(images: images, peers: peers, key: key).run(from: location)
    }

    private func isInRegistry() async -> Bool {
        guard key.isTag, !images.settings.prefersOfflineImages, let tag = ImageReference(reference) else {
            return false
        }
        return (try? await images.tags.digest(of: tag, registryAuth: registryAuth, in: images)) != nil
    }

    private func search(after failure: SwarmError) async throws(SwarmError) {
        let location: ImageLocation?
        do { location = try await peers.locate(key, thorough: true) } catch {
            guard error.isUnanswered || error.code == .notLeader else { throw failure }
            throw unanswered(by: "the managers", after: failure, "check their load and their quorum")
        }
        guard let location else { throw failure }
        if location.image != nil { return try await fetch(from: location) }
        guard location.silent.isEmpty else {
            let remedy: String = "check the name, bring that node back, or build or load the image on a manager"
            throw unanswered(by: location.silent.joined(separator: ", "), after: failure, remedy)
        }
        // The name says which registry has the image, so that registry's answer is all there is to say.
        guard ImageReference(reference)?.domain == ImageReference.defaultDomain, failure.refusal != .limit else {
            throw failure
        }
        throw SwarmError(
            failure.code,
            "\(failure.description). No \(key.isTag ? "manager" : "node") has a built or loaded copy; build or load it "
                + "on a manager, or push it to a registry", reason: failure.reason)
    }

    private func unanswered(by nodes: String, after failure: SwarmError, _ remedy: String) -> SwarmError {
        let cause: SwarmError = failure.underlying as? SwarmError ?? failure
        let registry: String = cause.code == .notFound ? "its registry does not have it" : cause.description
        return SwarmError(
            .unavailable, "\(registry), and \(nodes) did not answer; \(remedy)",
            reason: failure.refusal == nil ? nil : failure.reason, underlying: Unanswered())
    }
}
