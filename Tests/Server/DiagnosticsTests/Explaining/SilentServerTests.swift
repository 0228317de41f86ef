import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

/// Tells a server that listens nowhere from a worker.
struct SilentServerTests {
    enum Evidence { case none, caller, image }

    private var swarm = TestSwarm(nodes: 3)

    private var status: UpdateStatus? { swarm.store.services.named("web")?.updateStatus }
    private var oldTasks: Int {
        swarm.store.tasks.count { $0.serviceID == "id-web" && $0.isServing && !Self.isNew($0) }
    }
    private var imagePorts: [TaskPort]?

    private static func isNew(_ task: SwarmTask) -> Bool { task.spec.containerSpec?.image == "app:2" }

    private mutating func deploy(_ evidence: Evidence, replicas: UInt64 = 1) {
        swarm.apply([.create(.network(Network(id: "back", spec: NetworkSpec(name: "back"))))])
        let networks = [NetworkAttachmentConfig(target: "back")]
        swarm.create(replicas: replicas) { $0.taskTemplate.networks = networks }
        swarm.create("front", replicas: 0) {
            $0.taskTemplate.networks = networks
            $0.taskTemplate.containerSpec?.env = [evidence == .caller ? "API=http://web/" : "ROLE=web"]
        }
        imagePorts = evidence == .image ? [TaskPort(80)] : [TaskPort(3000)]
    }

    /// Plays the nodes for `seconds`. `port` is where a task listens.
    private mutating func play(_ seconds: Int, _ port: (SwarmTask) -> UInt16?) {
        for _ in 0..<seconds / 5 {
            swarm.stopTasks()
            for task in swarm.store.tasks.sorted where task.desiredState == .running && task.nodeID != nil {
                let own = OwnPorts(open: port(task).map { [TaskPort($0)] } ?? [])
                guard !task.hasEnded, own != task.status.ownPorts else { continue }
                swarm.report(task, .running) { [imagePorts] in ($0.ownPorts, $0.imagePorts) = (own, imagePorts) }
            }
            swarm.advance(5)
        }
    }

    private mutating func update(_ order: String = "stop-first", action: String = "pause") throws {
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: action, order: order) }
    }

    @Test(arguments: ["stop-first", "start-first"], [Evidence.caller, .image])
    mutating func `a server that has stopped listening fails its update`(order: String, evidence: Evidence) throws {
        deploy(evidence, replicas: 3)
        play(10) { _ in 80 }
        try update(order)
        play(100) { Self.isNew($0) ? nil : 80 }
        #expect(status?.reason == .notListening && status?.message?.contains("served port 80") == true)
        play(600) { Self.isNew($0) ? nil : 80 }
        #expect(status?.state == "paused" && status?.reason == .missedDeadline)
        #expect(oldTasks == (order == "start-first" ? 3 : 2))
    }

    @Test mutating func `a second bad version fails too, and is rolled back`() throws {
        deploy(.caller)
        play(10) { _ in 80 }
        try update()
        play(700) { Self.isNew($0) ? nil : 80 }
        try swarm.update {
            $0.taskTemplate.forceUpdate = 1
            $0.updateConfig?.failureAction = "rollback"
        }
        try swarm.changeService { $0.updateStatus = nil }
        play(700) { _ in nil }
        #expect(status?.state == "rollback_completed")
    }

    @Test(arguments: ["stop-first", "start-first"])
    mutating func `a worker may give up its only port`(order: String) throws {
        deploy(.none, replicas: 2)
        play(10) { _ in 80 }
        try update(order)
        play(50) { Self.isNew($0) ? nil : 80 }
        #expect(status?.state == "completed" && oldTasks == 0)
    }

    @Test(arguments: [80, 8080] as [UInt16])
    mutating func `a slow server is waited for, on whichever port`(port: UInt16) throws {
        deploy(.caller)
        play(10) { _ in 80 }
        try update()
        play(200) { Self.isNew($0) ? nil : 80 }
        #expect(status?.state == "updating")
        play(15) { _ in port }
        #expect(status?.state == "completed" && status?.reason == nil)
    }

    @Test mutating func `a standby may take over from the only task that listens`() throws {
        deploy(.caller, replicas: 2)
        play(10) { $0.slot == 1 ? 80 : nil }
        try update()
        play(50) { ($0.slot == 1) != Self.isNew($0) ? 80 : nil }
        #expect(status?.state == "completed")
    }

    @Test mutating func `an ignored port ends the wait`() throws {
        deploy(.image)
        play(10) { _ in 80 }
        try swarm.update { $0.labels?["com.swarmd.ready.ignore-ports"] = "80" }
        play(20) { Self.isNew($0) ? nil : 80 }
        #expect(status?.state == "completed")
    }

    @Test(
        arguments: [
            (80, [], true), (80, ["serve", "-b", "0.0.0.0:80"], true), (80, ["work", "--threads=800"], false),
            (81, [], false), (9229, [], false),
        ] as [(UInt16, [String], Bool)])
    mutating func `the image and the command show that a published port is a server's`(
        port: UInt16, command: [String], isServer: Bool
    ) throws {
        swarm.create {
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: UInt32(port), publishMode: "host")])
            $0.taskTemplate.containerSpec?.args = command
        }
        swarm.report(try swarm.task(), .running) {
            $0.imagePorts = [TaskPort(80), TaskPort(9229)]
            $0.listeners = Listeners([Listeners.Port(TaskPort(port), .closed)], isOverdue: true)
        }
        var judge = ServiceJudge(swarm.store, at: swarm.now)
        let verdict = judge.verdict(of: try #require(swarm.store.services.named("web")))
        #expect(verdict.state == .unreachable && (verdict.isServer == true) == isServer)
    }
}
