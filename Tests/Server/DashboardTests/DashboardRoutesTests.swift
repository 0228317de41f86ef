import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(2))) struct DashboardRoutesTests {
    private let source = FakeSource()
    private var router = Router(versions: APIVersion(1, 24)...APIVersion(1, 50))

    init() {
        source.state.withLock { state in
            state.swarm.addService("web", stack: "shop", on: ["n1"])
            state.swarm.addService("ledger", stack: "bank", on: ["n1"])
            let task = NodeCounters.Counters(cpu: 0, memory: 100)
            state.counters = ["n1": NodeCounters(time: 0, host: task, tasks: ["web.1": task, "ledger.1": task])]
            state.isFrozen = true
        }
        DashboardRoutes(source).add(to: &router)
    }

    private func get(_ path: String, stacks: [String]? = nil) async throws -> JSON {
        var router = router
        router.authenticate = { identity, _ in Principal(identity, role: .viewer, stacks: stacks) }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/swarmd/" + path)
        let response = await router.respond(to: head, body: RequestBody { nil }, from: .daemon)
        guard case .bytes(let bytes) = response.body else { return .null }
        return try JSON(String(buffer: bytes))
    }

    @Test func `the first request gets a sample, and callers with other stacks do not share it`() async throws {
        #expect(try await get("usage?tasks=true")["Tasks"].names == ["ledger.1", "web.1"])
        #expect(try await get("usage?tasks=true", stacks: ["shop"])["Tasks"].names == ["web.1"])
        #expect(try await get("usage/history?stack=bank")["Memory"].elements.last == .number(100))
    }

    @Test(arguments: [("service", "ledger"), ("stack", "bank"), ("stack", "none"), ("node", "n3")])
    func `another stack's object looks absent`(kind: String, name: String) async throws {
        for route in ["usage", "usage/history"] {
            let answer = try await get("\(route)?\(kind)=\(name)", stacks: ["shop", "none"])
            #expect(answer["message"].string == "\(kind) \(name) not found")
        }
    }

    @Test func `a viewer with a stack limit gets the schema of stack files`() async throws {
        #expect(try await get("stack-schema", stacks: ["shop"])["properties"].names.contains("services"))
    }

    @Test func `clients of the map share a round of calls`() async throws {
        async let answers = [get("connections"), get("connections", stacks: ["shop"])]
        #expect(try await answers.map { $0["SilentNodes"].ids } == [["n1", "n2"], ["n1", "n2"]])
        #expect(source.state.withLock { $0.trafficRounds } == 1)
        source.state.withLock { $0.now = $0.now + MapCollector.lifetime }
        _ = try await get("connections")
        #expect(source.state.withLock { $0.trafficRounds } == 2)
    }

    @Test(arguments: ["watch", "usage", "usage/history", "connections"])
    func `a node that is no manager says so`(route: String) async throws {
        source.state.withLock { $0.isManager = false }
        #expect(try await get(route)["message"].string == "not a manager")
    }
}
