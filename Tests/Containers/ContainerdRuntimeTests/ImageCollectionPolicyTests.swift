import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite struct ImageCollectionPolicyTests {
    private static let digest = "@sha256:" + String(repeating: "a", count: 64)

    private func image(
        _ id: String, _ names: [String], hasContainer: Bool = false, unusedFor seconds: Int = 1000
    ) -> ImageCollectionPolicy.Image {
        .init(id: id, names: names, hasContainer: hasContainer, unusedFor: .seconds(seconds))
    }

    @Test func `collection runs from the high threshold to the low one`() {
        var policy = ImageCollectionPolicy()
        let disks = [80, 81, 84, 85, 100].map { DiskUsage(usedBytes: $0, availableBytes: 100 - $0) }
        #expect(disks.map(policy.shouldStart) == [false, false, false, true, true])
        #expect(disks.map(policy.shouldStop) == [true, false, false, false, false])
        policy.highThreshold = 100
        #expect(disks.filter { policy.shouldStart(at: $0) }.isEmpty)
    }

    @Test func `only unused images from registries are candidates, least recently used first`() {
        let pulled = ["r.example/app:1", "r.example/app" + Self.digest]
        let images = [
            image("pulled", pulled), image("superseded", ["r.example/app" + Self.digest], unusedFor: 2000),
            image("running", pulled, hasContainer: true), image("recent", pulled, unusedFor: 299),
            image("loaded", ["r.example/app:2"]), image("sha256:abc", ["sha256:abc"]),
            image("tagged", pulled + ["docker.io/library/mine:latest"]),
        ]
        #expect(ImageCollectionPolicy().candidates(among: images).map(\.id) == ["superseded", "pulled"])
    }

    @Test func `superseded builds go first, but no tagged, loaded or latest one`() {
        func built(_ id: String, _ names: [String], age: Int, unusedFor: Int = 1000) -> ImageCollectionPolicy.Image {
            var image = image(id, names, unusedFor: unusedFor)
            (image.buildNames, image.created) = (1, Timestamp.zero + .seconds(100 - age))
            return image
        }
        let shop = "shop" + Self.digest
        let images = [
            image("pulled", ["r.example/app" + Self.digest], unusedFor: 9000), built("old", [shop], age: 9),
            built("tagged", [shop, "shop:1"], age: 8), built("cached", [shop], age: 7, unusedFor: 400),
            built("latest", [shop], age: 1), built("only", ["api" + Self.digest], age: 50),
            image("sha256:abc", ["sha256:abc"]),
        ]
        #expect(ImageCollectionPolicy().candidates(among: images).map(\.id) == ["old", "pulled"])
        #expect(ImageCollectionPolicy().shouldStart(at: DiskUsage(usedBytes: 1, availableBytes: 9, inodePercent: 90)))
    }

    @Test func `an image that was used during a pass is not removed`() async throws {
        let usage = ImageUsage()
        let start = ContinuousClock.now
        await usage.use("used")
        #expect(try await !usage.remove("used", unusedSince: start) {})
        #expect(try await usage.remove("unused", unusedSince: start) {})
    }
}
