import FoundationEssentials
import Testing

@Suite struct PinTests {
    private struct Resolution: Decodable {
        struct Pin: Decodable {
            var identity: String
            var state: [String: String]
        }
        var pins: [Pin]
    }

    /// `Package.resolved` is not committed, so only the manifest can give a user these versions.
    @Test func `the manifest names the exact version of every package in this build`() throws {
        let file = try #require(FileManager.default.contents(atPath: TidyTests.root + "/Package.resolved"))
        let pins = try JSONDecoder().decode(Resolution.self, from: file).pins
        #expect(!pins.isEmpty)
        for pin in pins {
            let version = pin.state["version"] ?? "?"
            let forms = ["/\(pin.identity)\", exact: \"\(version)\"", "(\"\(pin.identity)\", \"\(version)\", "]
            let isPinned = forms.contains { Manifest.text.contains($0) }
            #expect(isPinned, "pin \(pin.identity) \(version) in Package.swift")
        }
    }
}
