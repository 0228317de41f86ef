import Store
import SwarmCore
import SwarmModel
import Testing

/// Tasks that wait cost a plan nothing, and start as soon as they can.
@Suite struct ParkingTests {
    enum Obstacle: CaseIterable {
        case maxReplicas, hostPort, affinity, room, addresses
    }

    /// One node, on which one task of `big` runs, and one of `small`.
    private func swarm(waiting count: UInt64, for obstacle: Obstacle) throws -> WaitingSwarm {
        var swarm = WaitingSwarm(nodes: 1)
        try swarm.addNetwork("tiny", subnet: "10.9.0.0/30")
        try swarm.deploy("small") { $0.scale(to: 1) }
        try swarm.deploy("big") { spec in
            spec.scale(to: count + 1)
            switch obstacle {
            case .maxReplicas: spec.taskTemplate.placement = Placement(maxReplicas: 1)
            case .hostPort: spec.useHostPort(80)
            case .affinity: spec.set("placement.avoid", "big")
            case .room: spec.reserveRoom(cpus: 3)
            case .addresses:
                spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "tiny")]
                spec.endpointSpec = EndpointSpec(mode: "dnsrr")
            }
        }
        swarm.settle()
        #expect(swarm.tasks("big", .running).count == 1)
        return swarm
    }

    @Test(arguments: Obstacle.allCases)
    func `an update of another service costs the same however many tasks wait`(obstacle: Obstacle) throws {
        let tries: [Int] = try [10, 100].map { (count: UInt64) in
            var swarm = try swarm(waiting: count, for: obstacle)
            try swarm.deploy("small") { $0.taskTemplate.forceUpdate = 1 }
            return swarm.settle()
        }
        #expect(tries[0] == tries[1])
    }

    @Test(arguments: [Obstacle.maxReplicas, .hostPort, .affinity])
    func `a crash and a node's label cost the same however many tasks wait`(obstacle: Obstacle) throws {
        let tries: [[Int]] = try [10, 100].map { (count: UInt64) in
            var swarm = try swarm(waiting: count, for: obstacle)
            swarm.report(swarm.tasks("big", .running).map { ($0.id, .failed) })
            let crash: Int = swarm.settle()
            #expect(swarm.tasks("big", .running).count == 1)
            swarm.changeNode("n1") { $0.spec.labels = ["zone": "a"] }
            return [crash, swarm.settle()]
        }
        #expect(tries[0] == tries[1])
    }

    @Test func `a crash after four updates does not try the tasks that wait`() throws {
        var swarm = try swarm(waiting: 100, for: .maxReplicas)
        for _ in 0..<4 {
            try swarm.deploy("big") { $0.taskTemplate.forceUpdate = ($0.taskTemplate.forceUpdate ?? 0) + 1 }
            swarm.settle()
        }
        swarm.report(swarm.tasks("big", .running).map { ($0.id, .failed) })
        let tries: Int = swarm.settle()
        #expect(tries < 50 && swarm.tasks("big", .running).count == 1)
    }

    @Test func `services that no node suits are not tried until a node changes`() throws {
        var swarm = WaitingSwarm(nodes: 2)
        for number in 1...20 {
            try swarm.deploy("s\(number)") { $0.taskTemplate.placement = Placement(constraints: ["node.labels.a==b"]) }
        }
        swarm.settle()
        let idle: Int = swarm.settle()
        #expect(idle == 0)
        swarm.changeNode("n2") { $0.spec.labels = ["a": "b"] }
        // Kubernetes issue 102790: the plan that sees the change is lost.
        _ = swarm.plan()
        swarm.settle()
        #expect(swarm.store.tasks.count { $0.status.state == .running } == 20)
    }

    /// Kubernetes issue 72122.
    @Test func `a change while the plan that parks a task is made is not missed`() throws {
        for plans in 0..<5 {
            var swarm = WaitingSwarm(nodes: 1)
            try swarm.deploy("web") { $0.taskTemplate.placement = Placement(constraints: ["node.labels.a==b"]) }
            for _ in 0..<plans { swarm.commit(swarm.plan()) }
            let late: [StoreAction] = swarm.plan()
            swarm.changeNode("n1") { $0.spec.labels = ["a": "b"] }
            swarm.commit(late)
            swarm.settle()
            #expect(swarm.tasks("web", .running).count == 1)
        }
    }

    /// Kubernetes issue 127290.
    @Test func `a task starts when the waiting task that it needs does`() throws {
        var swarm = WaitingSwarm(nodes: 1)
        try swarm.deploy("db") { $0.reserveRoom(cpus: 5) }
        try swarm.deploy("web") { $0.set("placement.with", "db") }
        swarm.settle()
        #expect(swarm.tasks("web", .pending).count == 1)
        try swarm.deploy("db") { $0.reserveRoom(cpus: 1) }
        swarm.settle()
        #expect(swarm.tasks("web", .running).count == 1)
    }
}

extension ServiceSpec {
    mutating func reserveRoom(cpus: Int64) {
        taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: cpus * 1_000_000_000))
    }

    mutating func useHostPort(_ number: UInt32) {
        endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: number, publishMode: "host")])
    }
}
