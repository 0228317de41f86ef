import APITypes
import Diagnostics
import Reports
import SwarmCore
import SwarmModel
import Testing

@Suite struct ShippedImageTests {
    private static let digest: String = "@sha256:" + String(repeating: "a", count: 64)
    private static let shipped: String = ImageReference(ShippedImage.edge)?.tag ?? ""

    private func ago(_ days: Int64) -> Timestamp {
        Timestamp(nanoseconds: (1_800_000_000 - days * 86_400) * 1_000_000_000)
    }

    private func finding(
        _ image: String, name: String = "edge", built: Int64? = 1, changed: Int64 = 1, version: String? = nil
    ) -> Finding? {
        var spec: ServiceSpec = ServiceSpec(name: name, labels: name == "vm" ? [TunnelLabel.key: ""] : nil)
        spec.taskTemplate.containerSpec = ContainerSpec(image: image)
        spec.taskTemplate.containerSpec?.env = [EdgeService.passwordVariable + "=x"]
        let labels: [String: String]? = version.map { ["org.opencontainers.image.version": $0] }
        return ShippedImageCheck(Service(id: "s", updatedAt: ago(changed), spec: spec))?
            .finding(built: built.map(ago), labels: labels, at: ago(0))
    }

    @Test func `a successor stays in its repository and major version, and is never older`() throws {
        let expected: [String: [String]] = [
            "traefik:v3.7": [Self.shipped], "traefik:3.6.9": [Self.shipped], "traefik:v3.100.2": ["v3.100"],
            "traefik:v3": ["v3"], "traefik:v2.11": ["v2.11"], "traefik:v3.7.0-rc1": ["v3.7.0-rc1"], "traefik": [],
            "example.com/traefik:v3.7.1": [Self.shipped, "v3.7.1"], "example.com/traefik:v3.100.2": ["v3.100.2"],
            "example.com/proxy:v3.1": ["v3.1"],
        ]
        for (text, tags) in expected {
            let image: ImageReference = try #require(ImageReference(text + Self.digest))
            let found: [String] = ShippedImage.successors(of: image).map(\.canonical)
            let wanted: [String] = tags.map { "\(image.repository):\($0)" }
            #expect(found == wanted)
        }
    }

    @Test func `an earlier version of Traefik is noted by its tag or its label`() {
        #expect(finding("traefik:v3.7" + Self.digest)?.remedy == "swarmctl edge update")
        #expect(finding("example.com/traefik:latest", version: "v3.7.14")?.status == .note)
        #expect(finding(ShippedImage.edge) == nil)
        #expect(finding("example.com/proxy:v3.1") == nil)
        #expect(finding("traefik:v3.7", name: "web") == nil)
    }

    @Test func `an image is old after 90 days, and one of unknown age is not`() {
        let pinned: String = "tunnel:1" + Self.digest
        #expect(finding(pinned, name: "vm", built: 90) == nil)
        #expect(finding(pinned, name: "vm", built: 91)?.remedy == "swarmctl tunnel update vm")
        #expect(finding(pinned, name: "vm", built: nil, changed: 200)?.message.contains("at least 200 days") == true)
        #expect(finding("tunnel:1", name: "vm", built: nil, changed: 200) == nil)
        #expect(finding(pinned, name: "vm", built: 20_000) == nil)
    }
}
