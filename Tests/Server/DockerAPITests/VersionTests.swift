import DockerAPI
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct VersionTests {
    private let api = TestAPI(objects: [
        .node(Node(id: "n2", description: NodeDescription(engine: EngineDescription(engineVersion: "0.0.9"))))
    ])

    private func get(_ uri: String) async throws -> JSONValue {
        try JSONValue(parsing: Array(await api.call(.GET, uri).body.utf8))
    }

    @Test func `tools read the release of Docker that has this API`() async throws {
        let (version, info) = (try await get("/version"), try await get("/info"))
        #expect(version["Version"]?.text == "28.2.2" && version["ApiVersion"]?.text == "1.50")
        #expect(info["ServerVersion"]?.text == "28.2.2")
        #expect(version["Components"]?.elements.map { $0["Version"]?.text } == ["28.2.2", api.node.facts.version])
        #expect([version, info].allSatisfy { $0["SwarmdVersion"]?.text == api.node.facts.version })
    }

    @Test func `a node shows both versions, whichever release it runs`() async throws {
        for node in [try await get("/nodes/n2"), try #require(try await get("/nodes").elements.last)] {
            let engine = node["Description"]?["Engine"]
            #expect(engine?["EngineVersion"]?.text == "28.2.2" && engine?["SwarmdVersion"]?.text == "0.0.9")
        }
    }
}
