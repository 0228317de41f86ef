import Execution
import RegistryClient
import SwarmCore
import SwarmModel

/// Makes a task's image present, from this node, a registry or another node.
///
/// A digest comes from a manager if one offers it. For a tag the registry comes first, as it does for a local image.
struct TaskImage: Sendable {
    let images: ImageService
    let peers: any ImagePeers
    let key: ImageKey
    let reference: String
    let registryAuth: String?

    func ensure() async throws(SwarmError) {
        let local: ResolvedImage? = try await unlessMissing { try await images.use(reference) }
        if let local, local.origin.tagOwner == nil || !key.isTag { return try await ensureWithoutPeers() }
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
            guard error.reason != .diskFull, !Task.isCancelled else { throw error }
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
        guard let location = try? await peers.locate(key, thorough: true) else { throw failure }
        if location.image != nil { return try await fetch(from: location) }
        // The name says which registry has the image, so that registry's answer is all there is to say.
        guard ImageReference(reference)?.domain == ImageReference.defaultDomain else { throw failure }
        var text: String = "\(failure.description). No \(key.isTag ? "manager" : "node") has a built or loaded copy"
        if location.silent.isEmpty {
            text += "; build or load it on a manager, or push it to a registry"
        } else {
            text += ", but \(location.silent.joined(separator: ", ")) did not answer; bring that node back, or build "
            text += "or load the image on a manager"
        }
        throw SwarmError(failure.code, text)
    }
}
