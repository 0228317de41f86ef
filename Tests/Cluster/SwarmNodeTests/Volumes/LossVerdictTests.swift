import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

extension PlacementSwarm {
    /// The node is down, and the leader has measured this much silence.
    mutating func silence(_ node: ObjectID, for seconds: Int) throws {
        try lose(node)
        let delays = RescheduleDelays(of: node, in: store)
        try changeNode(node) {
            $0.status.expiredDelay = delays.expired(after: .seconds(seconds), stored: $0.status.expiredDelay)
        }
    }

    /// The leases on the node end as they would after this much silence.
    mutating func endLeases(on node: ObjectID, after seconds: Int) throws {
        let found = LeaseLedger(at: .zero).expire(
            on: node, lastHeard: nil, store, at: .zero + .seconds(seconds), time: time)
        for case .update(.task(let task)) in found.actions { try change(task) { $0.status = task.status } }
    }
}

/// `db` has its data on n1, and gives it up after ten minutes.
@Suite struct LossVerdictTests {
    enum Verb: CaseIterable { case nothing, force, scaleToZero, scaleToTwo, removeDelay, recreate, drain, addReader }

    private var swarm = PlacementSwarm(nodes: 3, onLoss: .startEmpty)

    private mutating func create(_ options: [String: String]) throws {
        try swarm.create("db", 1, options) { $0.mount("data") }
    }

    private mutating func apply(_ verb: Verb, _ options: [String: String]) throws {
        switch verb {
        case .nothing: break
        case .force: try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        case .scaleToZero, .scaleToTwo:
            guard verb == .scaleToZero || options["fence.after"] == nil else { break }
            try swarm.update("db") { $0.scale(to: verb == .scaleToZero ? 0 : 2) }
            try swarm.update("db") { $0.scale(to: 1) }
        case .removeDelay: try swarm.update("db") { $0.labels?[ServiceOptionTable.prefix + "reschedule.after"] = nil }
        case .recreate:
            try swarm.submit(.removeService(id: try swarm.service("db").id))
            try create(options)
        case .drain: try swarm.drain("n1")
        case .addReader:
            try swarm.create("reader", 1) { spec in
                spec.mount("data")
                spec.taskTemplate.containerSpec?.mounts?[0].readOnly = true
            }
        }
    }

    @Test(arguments: Verb.allCases) mutating func `an empty start waits its full time`(after verb: Verb) throws {
        let options: [String: String] = ["reschedule.after": "10m"]
        try create(options)
        let copy: VolumeCopy = try swarm.volume().copy
        try swarm.silence("n1", for: 30)
        try apply(verb, options)
        try swarm.silence("n1", for: 599)
        #expect(try swarm.volume().copy == copy)
        try swarm.silence("n1", for: 600)
        #expect(try swarm.volume().node != "n1" && swarm.counts("db").dropFirst().contains(1))
    }

    @Test(arguments: Verb.allCases) mutating func `a restore waits its full time`(after verb: Verb) throws {
        let options: [String: String] = [
            "reschedule.after": "10m", "fence.after": "20s", "volume.on-loss": "restore", "volume.max-age": "2h",
        ]
        swarm.stepResult = nil
        try swarm.addTarget()
        try create(options)
        try swarm.submit(.backup(volume: "data", target: "vault", mode: nil, command: nil, usesStaging: nil))
        var result = VolumeStepResult()
        result.snapshots["data"] = .init(id: "s1", bytes: 1)
        try swarm.finishPhase(of: try #require(swarm.store.volumes.activeOperations.first), result)
        try swarm.silence("n1", for: 30)
        try apply(verb, options)
        for seconds in [599, 600] {
            try swarm.endLeases(on: "n1", after: seconds)
            try swarm.silence("n1", for: seconds)
            #expect(swarm.store.volumes.activeOperations.count == (seconds == 600 ? 1 : 0))
        }
    }

    @Test mutating func `an empty start waits for the lease, also after a forced update`() throws {
        try create(["fence.after": "60s"])
        try swarm.lose("n1")
        try apply(.force, [:])
        #expect(try swarm.volume().node == "n1")
        try swarm.endLeases(on: "n1", after: 100)
        #expect(try swarm.volume().node != "n1")
    }

    @Test(arguments: [false, true]) mutating func `a command ends the wait`(removesNode: Bool) throws {
        try create(["reschedule.after": "10m"])
        try swarm.silence("n1", for: 30)
        if removesNode { try swarm.removeNode("n1") } else { try swarm.submit(.startEmpty(volume: "data", node: nil)) }
        #expect(try swarm.volume().node != "n1" && swarm.task("db").isServing)
    }

    @Test(arguments: [false, true])
    mutating func `a shorter delay ends the wait, unless a rollback brings it`(isRollback: Bool) throws {
        try create(["reschedule.after": "20s"])
        try swarm.update("db") { $0.set("reschedule.after", "10m") }
        try swarm.silence("n1", for: 30)
        var (service, options) = (try swarm.service("db"), ServiceUpdateOptions())
        service.spec.set("reschedule.after", "20s")
        options.rollback = isRollback
        try swarm.submit(.updateService(id: service.id, version: service.version.index, service.spec, options))
        try swarm.silence("n1", for: 60)
        #expect(try (swarm.volume().node == "n1") == isRollback)
        try swarm.changeNode("n1") { $0.status = NodeStatus(state: "ready") }
        #expect(try swarm.volume().lossDelay == nil)
    }

    // MARK: Clones

    @Test mutating func `a copy that was given up does not return`() throws {
        try create([:])
        let old: VolumeCopy = try swarm.volume().copy
        try swarm.lose("n1")
        let new: TrackedVolume = try swarm.volume()
        for node in ["n2", "n3"] { try swarm.changeNode(node) { $0.status.state = "unknown" } }
        try swarm.revive("n1")
        try swarm.report(old, on: "n1")
        #expect(try swarm.volume().copy == new.copy && swarm.volume().node == new.node)
    }

    @Test mutating func `a clone that has run beside the original never takes its volume`() throws {
        try create(["volume.on-loss": "wait"])
        let copy: VolumeCopy = try swarm.volume().copy
        try swarm.changeNode("n3") { $0.description.hostname = "n1" }
        swarm.advance(300)
        try swarm.report(copy, on: "n3")
        try swarm.removeNode("n1")
        try swarm.report(copy, on: "n3")
        #expect(try swarm.volume().node == "n1")
    }

    @Test mutating func `a namesake waits the full time, and no other image follows it`() throws {
        try create(["volume.on-loss": "wait", "reschedule.after": "10m"])
        let copy: VolumeCopy = try swarm.volume().copy
        try swarm.silence("n1", for: 30)
        for node in ["n2", "n3"] { try swarm.changeNode(node) { $0.description.hostname = "n1" } }
        try swarm.report(copy, on: "n2")
        #expect(try swarm.volume().node == "n1")
        try swarm.silence("n1", for: 600)
        try swarm.report(copy, on: "n2")
        try swarm.silence("n2", for: 600)
        try swarm.report(copy, on: "n3")
        #expect(try swarm.volume().node == "n2" && swarm.volume().history == copy.id)
    }
}
