import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct ClosedPortTests {
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    private mutating func closeDatabasePort(isHeld: Bool, containerPorts: [RulePorts] = []) throws {
        var restriction = FirewallSummary.Restriction(firewall: "ufw", extent: .all, remedy: "run `open PORT/PROTOCOL`")
        restriction.ports = [RulePorts(5000...6000, transport: "tcp")]
        var summary = FirewallSummary()
        (summary.restrictions, summary.isHeld, summary.containerPorts) = ([restriction], isHeld, containerPorts)
        try swarm.changeNode("n2") { $0.description.firewall = summary }
    }

    private mutating func publish(
        _ name: String, _ port: UInt32, _ options: [String: String] = [:], on node: String? = nil
    )
        throws
    {
        try swarm.create(name, 1, options) {
            var published = PortConfig(targetPort: 80, publishedPort: port)
            published.publishMode = "host"
            $0.endpointSpec = EndpointSpec(ports: [published])
            $0.taskTemplate.placement = node.map { Placement(constraints: ["node.hostname==\($0)"]) }
        }
    }

    @Test mutating func `a warning names a closed port that outside clients could reach, and what opens it`() throws {
        try closeDatabasePort(isHeld: false)
        try publish("db", 5432)
        try publish("web", 8080)
        try publish("local", 5433, ["publish.address-by-port": "127.0.0.1:5433"])
        try publish("elsewhere", 5434, on: "n1")
        let warnings = swarm.store.services.sorted.flatMap(ClosedPorts(swarm.store.nodes.sorted).warnings)
        let expected =
            "service db: on n2, ufw closes port 5432/tcp to public clients. To open it, run `open 5432/tcp` there"
        #expect(warnings == [expected] && Exemptions(swarm.store).changes().isEmpty)
    }

    @Test mutating func `a port that an upgraded node would close needs the confirmation`() throws {
        try closeDatabasePort(isHeld: true)
        try publish("web", 8080)
        #expect(Exemptions(swarm.store).changes().isEmpty)
        try publish("db", 5432)
        swarm.expectPending("service db follows the firewall: on n2, ufw closes port 5432/tcp")
        try swarm.confirmLevel()
    }

    @Test mutating func `so does a standalone container's port, which a limited token does not see`() throws {
        try closeDatabasePort(isHeld: true, containerPorts: [RulePorts(5555, transport: "tcp")])
        swarm.expectPending("node n2 follows the firewall: for a container, ufw closes port 5555/tcp")
        #expect(Exemptions(swarm.store, for: Principal(.daemon, role: .admin, stacks: ["a"])).changes().isEmpty)
    }
}
