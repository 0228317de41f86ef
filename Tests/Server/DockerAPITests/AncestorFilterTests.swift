import Testing

@testable import DockerAPI

@Suite struct AncestorFilterTests {
    private static let digest = "sha256:" + String(repeating: "a", count: 64)

    @Test(arguments: [
        ("shop:1", true), ("docker.io/library/shop:1", true), ("shop@" + digest, true), ("shop:2@" + digest, true),
        ("0123", true), ("shop", false), ("shop:2", false), ("other@" + digest, false), ("", false),
    ])
    func `an image without a local tag is found by the names in its reference`(name: String, isFound: Bool) {
        let filter = AncestorFilter([name], found: [:], parents: [:])
        #expect(filter.matches(image: "shop:1@" + Self.digest, id: "sha256:0123456") == isFound)
    }

    @Test func `a local name stands for its present image, and for what was committed on top of it`() {
        let filter = AncestorFilter(["base"], found: ["base": "b"], parents: ["b": "a", "c": "b", "d": "c", "e": "a"])
        #expect(["a", "b", "c", "d", "e"].filter { filter.matches(image: "base", id: $0) } == ["b", "c", "d"])
    }
}
