import Ports
import RegistryClient
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct PullTrackerTests {
    @Test func `present, partial and queued layers add up until the pull ends`() async throws {
        let (tracker, digest) = (PullTracker(), "@sha256:" + String(repeating: "0", count: 64))
        let layers = ["a", "b", "c"].map { BlobDescriptor(mediaType: "", digest: "sha256:" + $0, size: 100) }
        await tracker.begin("lease", image: "app" + digest, layers: layers)
        await tracker.record(ImageProgress(status: "Already exists", id: "a"), of: "lease")
        await tracker.record(ImageProgress(status: "Pull complete", id: "a"), of: "lease")
        await tracker.record(ImageProgress(status: "Downloading", id: "b", current: 30, total: 100), of: "lease")
        let progress = try #require(await tracker.progress(of: "docker.io/library/app:1" + digest))
        #expect([progress.bytes, progress.totalBytes] == [130, 300])
        #expect([progress.extractedLayers, progress.layers] == [1, 3])
        #expect(await tracker.progress(of: "app:1") == nil)
        await tracker.noteWait(of: "lease")
        #expect(await tracker.progress(of: "app" + digest)?.isWaiting == nil)
        await tracker.record(ImageProgress(status: "Download complete", id: "b"), of: "lease")
        #expect(await tracker.progress(of: "app" + digest)?.isWaiting == true)
        await tracker.end("lease")
        #expect(await tracker.progress(of: "app" + digest) == nil)
    }
}
