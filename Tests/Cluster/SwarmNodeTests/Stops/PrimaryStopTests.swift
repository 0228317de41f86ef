import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` has two slots with a volume and the sidecar `side`, and slot 1 is the primary.
struct PrimaryStopTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)
    private var members: [SwarmTask] { swarm.wanted("db").filter { $0.status.state == .running } }
    private var sidecars: [SwarmTask] { swarm.wanted("side").filter(\.isServing) }

    init() throws {
        try swarm.create("db", 2, ["primary.http": "8008/primary", "primary.hand-over": "switch"]) {
            $0.mount("data-{{.Task.Slot}}")
        }
        try swarm.create("side", 1, ["sidecar.of": "db"])
        try swarm.addTarget()
        try probe(passing: 1)
    }

    private mutating func probe(passing slot: Int) throws {
        for task in members {
            try swarm.change(task) { $0.status.roleReport = RoleReport(probeFailure: $0.slot == slot ? nil : "503") }
        }
    }

    @Test mutating func `a backup that stops the primary hands over first`() throws {
        let primary = members[0].id
        try swarm.submit(.backup(volume: "data-1", target: nil, mode: .stop, command: nil))
        #expect(members[0].id == primary && members[0].isHandingOver == true)
        try probe(passing: 2)
        #expect(members[0].id != primary && swarm.store.volumes.activeOperations.isEmpty)
    }

    @Test mutating func `the primary's sidecar is replaced last, after a hand-over`() throws {
        try swarm.update("side") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(30)
        #expect(sidecars.map(\.spec.containerSpec?.image) == ["v1", "v2"] && members[0].isHandingOver == true)
        try probe(passing: 2)
        #expect(sidecars.map(\.spec.containerSpec?.image) == ["v2", "v2"] && members[0].isHandingOver == nil)
    }

    @Test mutating func `the hand-over ends with the sidecar's update`() throws {
        try swarm.update("side") { $0.taskTemplate.containerSpec?.image = "v2" }
        swarm.advance(3000)
        #expect(try swarm.service("side").updateStatus?.isPaused == true && members[0].isHandingOver == nil)
    }

    @Test(arguments: [0, 1]) mutating func `only the primary hands over when its sidecar fails`(index: Int) throws {
        swarm.crash(sidecars[index])
        #expect(members.map(\.isHandingOver) == [index == 0 ? true : nil, nil])
        swarm.advance(30)
        #expect(members.map(\.isHandingOver) == [nil, nil])
    }

    @Test mutating func `a sidecar of a primary that cannot hand over warns`() throws {
        try swarm.create("plain", 2, ["primary.http": "8008/primary"])
        #expect(try swarm.create("exporter", 1, ["sidecar.of": "plain"]).contains("primary.hand-over"))
    }

    /// Each scene has one obstacle, which must hold exactly the causes that name its protection.
    @Test(arguments: StopProtection.allCases)
    mutating func `every cause respects the protections that it names`(protection: StopProtection) throws {
        let options: [String: String] = protection == .disruptionMax ? ["disruption.max": "1"] : [:]
        try swarm.create("web", protection == .lastServingTask ? 2 : 3, options)
        var (task, other) = (swarm.wanted("web")[0], swarm.wanted("web")[1])
        switch protection {
        case .quarantine: task.quarantine = Quarantine(since: swarm.time)
        case .lastServingTask:
            task.evictionDeadline = swarm.time + .seconds(60)
            (other.status.state, other.updatedAt) = (.starting, .zero)
        case .startingSlot: other.status.state = .starting
        case .disruptionMax: other.status.isNotReady = true
        case .memberTurn:
            (task, other) = (members[1], members[0])
            (other.status.roleReport, other.assignedRole) = (nil, nil)
        case .handOver: task = members[0]
        }
        var draft = StoreDraft(swarm.store, maximumActions: .max)
        for changed in [task, other] { draft.put(.task(changed)) }
        let causes: [StopCause] = [
            .update, .drain, .rebalance, .scaleDown, .preemption, .misplacement, .volumeCopy(isRequested: true),
            .volumeCopy(isRequested: false), .backupPause(isRequested: true), .backupPause(isRequested: false),
            .nodeLost, .scaleToZero, .serviceRemoved, .ended, .superseded, .partnerStopped, .dataUnavailable,
        ]
        let held = causes.filter {
            DisruptionBudget.answer(toStop: task, for: $0, in: draft.store, at: swarm.time).protection == protection
        }
        // The other causes wait only for a task that is about to be routed.
        let expected = protection == .lastServingTask ? [.update, .drain, .scaleDown] : causes
        #expect(held == expected.filter { $0.protections.contains(protection) })
    }
}
