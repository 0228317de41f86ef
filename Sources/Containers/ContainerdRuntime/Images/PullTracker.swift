import Execution
import Ports
import RegistryClient
package import SwarmModel

/// Adds up the progress of the running pulls, from registries and from other nodes.
package actor PullTracker {
    static let extractedStatus: String = "Pull complete"

    private struct Pull {
        var image: ImageKey?
        var layers: [BlobDescriptor]
        /// By the layer's short ID.
        var received: [String: Int64] = [:]
        var extracted: Int = 0
        var hasWaited: Bool = false
    }

    /// Sizes come from a manifest, so their sum could overflow without a limit.
    private static let maximumLayerBytes: Int64 = 1 << 40

    /// By the pull's lease.
    private var pulls: [String: Pull] = [:]

    func begin(_ lease: String, image: String, layers: [BlobDescriptor]) {
        pulls[lease] = Pull(image: ImageKey(image), layers: layers)
    }

    func record(_ step: ImageProgress, of lease: String) {
        guard let layer = step.id else { return }
        if step.status == Self.extractedStatus { pulls[lease]?.extracted += 1 }
        // After a download has started, only its end and later steps come without a count.
        pulls[lease]?.received[layer] = step.current ?? .max
    }

    func noteWait(of lease: String) { pulls[lease]?.hasWaited = true }

    func end(_ lease: String) { pulls[lease] = nil }

    /// Nil unless the image's layers are being downloaded or extracted.
    package func progress(of image: String) -> ImagePullProgress? {
        guard let key = ImageKey(image), let pull = pulls.values.first(where: { $0.image == key }) else { return nil }
        var progress = ImagePullProgress()
        (progress.layers, progress.extractedLayers) = (pull.layers.count, pull.extracted)
        for layer in pull.layers {
            let size: Int64 = min(max(layer.size, 0), Self.maximumLayerBytes)
            progress.totalBytes += size
            progress.bytes += min(pull.received[layer.shortID] ?? 0, size)
        }
        let isIdle: Bool = pull.received.values.allSatisfy { $0 == .max }
        if pull.hasWaited, isIdle, progress.bytes < progress.totalBytes { progress.isWaiting = true }
        return progress
    }
}
