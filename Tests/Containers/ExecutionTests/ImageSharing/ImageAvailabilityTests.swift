import Execution
import SwarmCore
import Testing

struct ImageAvailabilityTests {
    private enum Holding { case nothing, otherVersion, pulled, shared, copyOfTag, silent }

    /// The first node is the manager.
    private func verdict(_ image: String, _ nodes: [Holding], registry: SwarmError.Code?) throws -> String {
        let key = try #require(ImageKey(image))
        let offer = SharedImage(
            name: key.name, id: "i", digest: "d", mediaType: "", size: 1, architecture: "amd64", namedAt: .zero)
        var availability = ImageAvailability(of: key, stack: "Shop")
        for (index, holding) in nodes.enumerated() {
            let presence = ImagePresence(
                offered: ImageInventory(architecture: "amd64", images: holding == .shared ? [offer] : []),
                isPresent: [.pulled, .shared, .copyOfTag].contains(holding),
                tagOwner: holding == .copyOfTag ? "n0" : nil, hasUnpushedVersions: holding == .otherVersion)
            let node = ImageHolder(nodeID: "n\(index)", hostname: "n\(index)", isManager: index == 0)
            availability.add(node, holding == .silent ? nil : presence)
        }
        return switch availability.verdict(registry: registry.map { SwarmError($0, "no") }) {
        case .available: "available"
        case .doubtful: "doubtful"
        case .gone: "gone"
        }
    }

    @Test func `an image is available from its registry, from a node that shares it, or on all nodes`() throws {
        #expect(try verdict("r.test/a", [.nothing, .silent], registry: nil) == "available")
        #expect(try verdict("a", [.shared, .nothing], registry: .notFound) == "available")
        #expect(try verdict("r.test/a", [.pulled, .pulled], registry: .notFound) == "available")
    }

    @Test func `what is unknown is not gone`() throws {
        #expect(try verdict("r.test/a", [.otherVersion], registry: .unavailable) == "doubtful")
        #expect(try verdict("me/a", [.nothing], registry: .unauthenticated) == "doubtful")
        #expect(try verdict("r.test/a", [.nothing, .silent], registry: .notFound) == "doubtful")
        #expect(try verdict("r.test/a", [.nothing, .pulled], registry: .notFound) == "doubtful")
    }

    @Test func `an image is gone if no node has it, and its registry lacks it or it never had one`() throws {
        #expect(try verdict("r.test/a", [.nothing, .nothing], registry: .notFound) == "gone")
        #expect(try verdict("a", [.otherVersion, .copyOfTag], registry: .unavailable) == "gone")
        #expect(try verdict("shop_web", [.nothing], registry: .unauthenticated) == "gone")
    }
}
