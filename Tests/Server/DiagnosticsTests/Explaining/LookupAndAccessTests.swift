import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct LookupAndAccessTests {
    private func refusal(_ body: () throws -> Explanation) -> String? {
        #expect(throws: SwarmError.self) { try body() }?.description
    }

    @Test func `tasks are found by slot, node, container name and ID prefix`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        swarm.create("agent") { $0.mode = ServiceMode(global: GlobalMode()) }
        let first = try swarm.task()
        try swarm.fail()
        #expect(try swarm.explain("web.1").id == swarm.task().id && swarm.task().id != first.id)
        for name in [first.id, String(first.id.prefix(12)), first.containerName] {
            #expect(try swarm.explain(name).id == first.id)
        }
        #expect(try swarm.explain("agent.node1").id == swarm.explain("agent.id-node1").id)
        for name in ["web.2", "web.", ".", ""] {
            #expect(refusal { try swarm.explain(name) } == "service, task or node \(name) not found")
        }
        #expect(refusal { try swarm.explain("web", kind: .node) } == "node web not found")
    }

    @Test func `an ambiguous name lists its matches and how to choose`() throws {
        var swarm = TestSwarm(nodes: 3) { $1.description.hostname = $0 == 1 ? "web" : "twin" }
        swarm.create()
        let both = "web is ambiguous: it matches node id-node1, service id-web. "
        #expect(refusal { try swarm.explain() } == both + "Choose with --type service or --type node, or use an ID")
        #expect(try swarm.explain(kind: .node).id == "id-node1" && swarm.explain(kind: .service).id == "id-web")
        #expect(refusal { try swarm.explain("twin") }?.hasSuffix("node id-node3. Use a full ID") == true)
    }

    @Test func `a limited caller learns neither names nor amounts of other stacks`() throws {
        var swarm = TestSwarm(nodes: 1) { $1.description.hostname = "host" }
        swarm.create("theirs", replicas: 2) { spec in
            spec.reserve(gibibytes: 5)
            spec.publishOnHost(80)
        }
        swarm.create { spec in
            spec.reserve(gibibytes: 4)
            spec.publishOnHost(80)
        }
        swarm.startTasks()
        var audience = Explainer.Audience()
        audience.isLimited = true
        audience.seesService = { $0.id == "id-web" }
        audience.seesTask = { $0.serviceID == "id-web" }
        let group = try swarm.explain(for: audience).finding("no-suitable-node").nodeGroups[0]
        let failure = "host: needs 4GiB of memory, too little of 8GiB is free; another task publishes port 80/tcp"
        #expect(group.failures == [failure] && group.nodes[0].checks.allSatisfy { $0.free == nil })
        for availability in ["active", "drain"] {
            try swarm.changeNode("id-node1") { $0.spec.availability = availability }
            #expect(try swarm.explain("host").mentions("theirs") && swarm.explain("host").mentions("5GiB"))
            for name in ["web", "web.1", "host"] {
                let explanation = try swarm.explain(name, for: audience, listsAll: true)
                #expect(!["theirs", "5GiB", "3GiB"].contains(where: explanation.mentions), "\(explanation)")
            }
        }
        for name in ["theirs", "theirs.1", "id-theirs", "id-th", try swarm.task("theirs.1").id] {
            #expect(refusal { try swarm.explain(name, for: audience) } == "service, task or node \(name) not found")
        }
    }

    @Test func `a viewer gets no output of a health check or a probe, wherever the store quotes it`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create(replicas: 2)
        swarm.startTasks()
        try swarm.fail("web.2", code: 137, suffix: ": \u{301}hunter2: dockerexec: unhealthy container")
        swarm.advance(5)
        swarm.startTasks()
        try swarm.update()
        swarm.stopTasks()
        swarm.report(try swarm.task(), .starting) { status in
            status.err = "not ready: exit code 1: hunter2"
            status.message = status.err
        }
        var viewer = Explainer.Audience()
        viewer.seesOutput = false
        for seconds in [0, 600] {
            swarm.advance(seconds)
            for name in ["web", "web.1", "web.2"] {
                #expect(try swarm.explain(name).mentions("hunter2"), "\(name)")
                let explanation = try swarm.explain(name, for: viewer)
                #expect(!explanation.mentions("hunter2") && explanation.wantedOutput.isEmpty, "\(explanation)")
            }
        }
        #expect(try swarm.finding("update-paused").message.contains("hunter2"))
    }

    @Test func `a viewer is not told to read logs`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        swarm.startTasks()
        let id = try swarm.task().id
        try swarm.fail()
        var viewer = Explainer.Audience()
        viewer.seesOutput = false
        #expect(try swarm.explain(id).mentions("swarmctl service logs"))
        #expect(try !swarm.explain(id, for: viewer).mentions("swarmctl service logs"))
    }

    @Test func `numbers and names are formatted without overflow or shell syntax`() {
        let seconds: [Int64] = [-5, 0, 59, 61, 7200, 90_000]
        #expect(seconds.map { Wording.duration(.seconds($0)) } == ["0s", "0s", "59s", "1m1s", "2h", "1d1h"])
        let bytes: [Int64] = [-1, 1023, 1536, (1 << 30) - 1, .max]
        #expect(bytes.map(Wording.bytes) == ["0B", "1023B", "1.5KiB", "1023.99MiB", "8191.99PiB"])
        #expect(Wording.cpus(1_250_000_000) == "1.25")
        #expect(Wording.quoted("a b'; rm") == #"'a b'\''; rm'"# && Wording.quoted("web-1") == "web-1")
    }
}
