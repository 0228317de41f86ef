import Ports
import SwarmCore
import Testing

@testable import DockerAPI

@Suite struct ImageFilterTests {
    @Test(arguments: [
        ("team/web", true), ("team/w?b:*", true), ("*/*", true), ("[::1]:5000/*", true), ("*", false),
        ("team?web", false), ("team/[w]eb", false), (#"team/\web"#, false), ("team/web\0x", false),
        (String(repeating: "*e", count: 5000), false),
    ])
    func `only a star and a question mark are special, within one component`(pattern: String, isFound: Bool) {
        let image = ImageInfo(
            id: "sha256:1", repoTags: ["team/web:1", "[::1]:5000/db:2"], repoDigests: [], created: .zero, sizeBytes: 0,
            architecture: "amd64", os: "linux", layers: [], configuration: ImageConfiguration())
        #expect(ImageFilter.matches(image, [pattern]) == isFound)
    }
}
