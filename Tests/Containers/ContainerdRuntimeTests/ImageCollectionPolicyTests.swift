import Execution
import SwarmCore
import SwarmModel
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

    private static let (tag, pinned) = ("r.example/app:1", "r.example/app" + digest)

    /// Each as `tag` or `digest`, with `+login` and `+exact`.
    private func lookups(_ image: ImageCollectionPolicy.Image, _ uses: [String: ImageUse]?) -> [String]? {
        ImageCollectionPolicy.lookups(beforeRemoving: image, uses: uses)?.map {
            let kind: String = $0.reference.digest == nil ? "tag" : "digest"
            return kind + ($0.usesLogin ? "+login" : "") + ($0.isExact ? "+exact" : "")
        }
    }

    @Test func `a registry must confirm that an image's users can fetch it again`() {
        let use = ImageUse(isCurrent: true, hasLogin: false)
        var image = image("id", [Self.tag, Self.pinned])
        #expect(lookups(image, [:]) == ["tag+login", "digest+login"])
        #expect(lookups(image, [Self.pinned: use]) == ["tag+login", "digest+exact"])
        image.localNames = [Self.tag]
        #expect(lookups(image, [:]) == ["tag+login+exact", "digest+login"])
        (image.localNames, image.isPulledByTasks) = ([], true)
        #expect(lookups(image, [:]) == [])
        #expect(lookups(image, [Self.tag: ImageUse(isCurrent: false, hasLogin: true)]) == ["tag+login+exact"])
        #expect(lookups(image, nil) == ["tag+exact", "digest+exact"])
        #expect(lookups(image, ["id": use]) == nil)
    }

    @Test func `the copy of a tag stays while no manager is known to have it`() {
        var copy = image("id", [Self.tag])
        copy.isCopy = true
        #expect(lookups(copy, [:]) == [])
        #expect(lookups(copy, nil) == nil)
        #expect(lookups(copy, [Self.tag: ImageUse(isCurrent: true, hasLogin: false)]) == nil)
    }

    @Test func `what a service names goes last`() {
        let images = ["current", "revision", "old", "older"].map { image($0, [$0]) }
        let uses = [
            "current": ImageUse(isCurrent: true, hasLogin: false),
            "revision": ImageUse(isCurrent: false, hasLogin: false),
        ]
        let order = ImageCollectionPolicy.inOrderOfRemoval(images, uses: uses).map(\.id)
        #expect(order == ["old", "older", "revision", "current"])
    }

    @Test func `an image that was used during a pass is not removed`() async throws {
        let usage = ImageUsage()
        let start = ContinuousClock.now
        await usage.use("used")
        #expect(try await !usage.remove("used", unusedSince: start) {})
        #expect(try await usage.remove("unused", unusedSince: start) {})
    }
}
