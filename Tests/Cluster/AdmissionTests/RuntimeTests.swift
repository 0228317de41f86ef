import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct RuntimeTests {
    private var swarm = TestSwarm()

    private mutating func addNode(
        _ names: String..., default standard: String = "runc", allowed: [String] = [], availability: String = "active"
    ) {
        var (node, runtimes) = (Node(id: "n\(swarm.store.nodes.count)"), NodeRuntimes())
        runtimes.added = names.compactMap { NodeRuntimes.Runtime("\($0)=/bin/\($0)") }
        (runtimes.chosenName, runtimes.allowed) = (standard, allowed)
        node.description.engine.plugins = runtimes.plugins
        (node.status.state, node.spec.availability) = ("ready", availability)
        swarm.add(.node(node))
    }

    private func spec(_ runtime: String) -> ServiceSpec {
        TestSwarm.spec { $0.setOption("container.runtime", runtime) }
    }

    private func warnings(_ spec: ServiceSpec) throws(SwarmError) -> [String] {
        try RuntimeCheck(store: swarm.store).check([.update(.service(Service(id: spec.name, spec: spec)))])
    }

    @Test mutating func `a runtime must be the default or allowed on every node that has it, or be shared`() throws {
        addNode("nvidia", "crun", allowed: ["crun"])
        #expect(swarm.refusals(spec("runc")) == [] && swarm.refusals(spec("crun")) == [])
        #expect(swarm.refusals(spec("nvidia")) == [.runtime] && swarm.refusals(spec("runsc")) == [.runtime])
        addNode("runsc", "crun", default: "runsc")
        #expect(swarm.refusals(spec("runsc")) == [])
        #expect(swarm.refusals(spec("runc")) == [.runtime] && swarm.refusals(spec("crun")) == [.runtime])
        #expect(swarm.refusals(spec("runc"), as: TestSwarm.admin) == [])
        try swarm.set(StackPolicy(shared: ["runtime:nvidia"]))
        #expect(swarm.refusals(spec("nvidia")) == [] && swarm.refusals(spec("runc")) == [.runtime])
    }

    @Test mutating func `a runtime that no node has is refused, unless the service has it already`() throws {
        addNode("crun")
        swarm.add(spec("gone"))
        #expect(try warnings(spec("gone")) == [] && warnings(spec("crun")) == [])
        let error = #expect(throws: SwarmError.self) { try warnings(spec("runsc")) }
        #expect(error?.message.hasPrefix("service shop_web: no node has the runtime runsc") == true)
        #expect(RuntimeCheck(store: swarm.store).refusals(of: [spec("runsc"), spec("crun")]).count == 1)
    }

    @Test mutating func `tasks that would wait get a warning`() throws {
        addNode("runsc", availability: "drain")
        addNode("crun")
        addNode()
        #expect(try warnings(spec("runsc")).first?.contains("no available node") == true)
        var global: ServiceSpec = spec("crun")
        global.mode = ServiceMode(global: GlobalMode())
        #expect(try warnings(global).first?.contains("missing on 1 of its 2 nodes") == true)
    }
}
