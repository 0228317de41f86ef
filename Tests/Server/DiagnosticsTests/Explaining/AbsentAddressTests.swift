import APITypes
import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct AbsentAddressTests {
    private var swarm = TestSwarm(nodes: 2)

    private mutating func publish(on items: String, mode: String) throws {
        swarm.create {
            $0.labels = [PortAddress.label: items]
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 53, publishMode: mode)])
        }
        let task = try swarm.task()
        swarm.report(task, .running) { $0.listeners = Listeners([Listeners.Port(TaskPort(80), .open)]) }
    }

    /// What the task's node and the other one report, and the verdict and the address's state that follow.
    private mutating func states(own: [String: Bool]?, other: [String: Bool]?) throws -> String {
        let home = try swarm.task().nodeID
        for node in swarm.store.nodes.sorted {
            try swarm.changeNode(node.id) { $0.description.publishAddresses = node.id == home ? own : other }
        }
        let service = try #require(swarm.store.services.named("web"))
        var judge = ServiceJudge(swarm.store, at: swarm.now)
        var list = AddressList(swarm.store, certificates: [:], refusals: [:])
        let states: [String] = list.addresses(of: service).map(\.state)
        return ([judge.verdict(of: service).state.rawValue] + states).joined(separator: " ")
    }

    @Test(arguments: ["ingress", "host"])
    mutating func `a port listens only on an address that a node was seen to have`(mode: String) throws {
        try publish(on: "192.0.2.9:53", mode: mode)
        let (has, lacks) = (["192.0.2.9/32": true], ["192.0.2.9/32": false])
        #expect(try states(own: nil, other: lacks) == "running unknown")
        #expect(try states(own: has, other: lacks) == "running listening")
        let elsewhere: String = try states(own: lacks, other: has)
        #expect(elsewhere == (mode == "host" ? "unreachable unreachable" : "running listening"))
        #expect(try states(own: lacks, other: lacks) == "unreachable unreachable")
        #expect(try swarm.finding("absent-address").message.contains("192.0.2.9"))
    }

    @Test mutating func `a port that another program holds on its only address is unreachable`() throws {
        try publish(on: "192.0.2.9:53", mode: "ingress")
        let taken = ["192.0.2.9/32": true, "53/tcp": false]
        #expect(try states(own: ["192.0.2.9/32": false], other: taken) == "unreachable unreachable")
        #expect(try swarm.finding("port-in-use").message.contains("192.0.2.9"))
    }

    @Test mutating func `a port that has another address is degraded`() throws {
        try publish(on: "127.0.0.1:53,192.0.2.9:53", mode: "host")
        #expect(try states(own: ["192.0.2.9/32": false], other: nil) == "running degraded")
    }
}
