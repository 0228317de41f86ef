import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A client reads a node and writes its spec back, while the swarm and other clients write to the node too.
@Suite struct NodeVersionTests {
    private var swarm = NodeHarness()

    init() throws {
        swarm.start()
        try swarm.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.12")))
    }

    private func worker() throws -> Node { try #require(swarm.store.nodes["n2"]) }

    private mutating func announce() throws {
        let description = NodeDescription(tlsInfo: TLSInfo(trustRoot: "root"))
        try swarm.demand(
            .joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "198.18.0.12")))
    }

    /// Returns the code of a refusal.
    private mutating func label(_ labels: [String: String], at version: UInt64) -> SwarmError.Code? {
        let answer = swarm.request(.updateNode(id: "n2", version: version, NodeSpec(labels: labels)))
        guard case .failure(let error)? = answer else { return nil }
        return error.code
    }

    @Test mutating func `a node's report between the read and the write is no conflict, and is kept`() throws {
        let read = try worker().version.index
        try announce()
        try #require(try worker().version.index > read)
        #expect(label(["rack": "b"], at: read) == nil)
        #expect(try worker().spec.labels == ["rack": "b"])
        #expect(try worker().description.tlsInfo.trustRoot == "root")
    }

    @Test mutating func `another client's edit is a conflict, also after a report or once it is undone`() throws {
        let read = try worker().version.index
        #expect(label(["zone": "a"], at: read) == nil)
        try announce()
        #expect(label(["rack": "b"], at: read) == .outdatedVersion)
        #expect(try worker().spec.labels == ["zone": "a"])
        let edited = try worker().version.index
        #expect(label([:], at: edited) == nil)
        #expect(label(["rack": "b"], at: read) == .outdatedVersion)
    }

    @Test mutating func `a version from before the join or from the future is a conflict`() throws {
        let joined = try worker().version.index
        try announce()
        let latest = try worker().version.index
        for version in [0, joined - 1, latest + 1] { #expect(label(["rack": "b"], at: version) == .outdatedVersion) }
    }

    @Test mutating func `a store from a snapshot vouches for no earlier version`() throws {
        let read = try worker().version.index
        #expect(label(["zone": "a"], at: read) == nil)
        try announce()
        let (restored, node) = (StoreImage(swarm.store).store, try worker())
        #expect(!restored.hasSameSpec(node, asVersion: read))
        #expect(restored.hasSameSpec(node, asVersion: node.version.index))
    }
}
