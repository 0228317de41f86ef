import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Diagnostics

/// The service `web` has the volume `data` on `node1`. The tests write each state themselves, without the planner.
@Suite struct VolumeTests {
    private var swarm: TestSwarm = TestSwarm(nodes: 2)

    init() {
        addService("web")
        var volume: TrackedVolume = TrackedVolume(name: "data", stack: "shop", copy: VolumeCopy(id: "c"), origin: nil)
        volume.setOwner(swarm.store.nodes["id-node1"])
        volume.hasData = true
        write { $0.put(volume) }
    }

    private mutating func write(_ change: (inout StoreDraft) -> Void) {
        var draft: StoreDraft = StoreDraft(swarm.store, maximumActions: .max)
        change(&draft)
        swarm.apply(draft.actions)
    }

    /// With a task that runs on `node1`.
    private mutating func addService(_ name: String, constraints: [String]? = nil) {
        var spec: ServiceSpec = ServiceSpec(name: name, mode: ServiceMode(replicated: ReplicatedMode(replicas: 1)))
        spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "app:1"), placement: Placement())
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
        spec.taskTemplate.placement?.constraints = constraints
        var task: SwarmTask = SwarmTask(
            id: "task-\(name)", spec: spec.taskTemplate, serviceID: "id-\(name)", slot: 1, nodeID: "id-node1")
        (task.serviceName, task.desiredState) = (name, .running)
        task.status = TaskStatus(timestamp: swarm.now, state: .running)
        task.volumeClaims = [VolumeClaim(name: "data", copy: VolumeCopy(id: "c"), origin: nil)]
        swarm.apply([.create(.service(Service(id: "id-\(name)", spec: spec))), .create(.task(task))])
    }

    private mutating func wait(_ wait: VolumeWait) throws {
        var task: SwarmTask = try #require(swarm.store.tasks["task-web"])
        (task.volumeWait, task.nodeID) = (wait, wait == .arriving ? "id-node2" : nil)
        task.status.state = wait == .arriving ? .ready : .pending
        task.status.err = wait == .arriving ? nil : "no suitable node (volume data waits)"
        swarm.apply([.update(.task(task))])
    }

    private mutating func changeVolume(_ change: (inout TrackedVolume) -> Void) throws {
        var volume: TrackedVolume = try #require(swarm.store.volumes["data"])
        change(&volume)
        write { $0.put(volume) }
    }

    private mutating func changeOwner(_ change: (inout Node) -> Void) throws {
        var node: Node = try #require(swarm.store.nodes["id-node1"])
        change(&node)
        swarm.apply([.update(.node(node))])
    }

    private mutating func setOptions(_ options: [String: String]) throws {
        var service: Service = try #require(swarm.store.services["id-web"])
        service.spec.labels = Dictionary(uniqueKeysWithValues: options.map { (ServiceOptionTable.prefix + $0, $1) })
        swarm.apply([.update(.service(service))])
    }

    /// It takes a minute.
    private mutating func backUp(hoursAgo hours: Int, error: String? = nil) throws {
        let start: Timestamp = swarm.now + .seconds(-3600 * hours)
        var result: BackupResult = BackupResult(
            startedAt: start, endedAt: start + .seconds(60), target: "s3", mode: .pause)
        result.error = error
        try changeVolume { $0.add(result) }
    }

    private func doctor(missing: [String] = [], isManager: Bool = true) -> [Finding] {
        VolumeChecks(
            node: "id-node1", tasks: swarm.store.tasks(onNode: "id-node1"), store: isManager ? swarm.store : nil,
            missingPrograms: missing, at: swarm.now
        ).findings
    }

    private var problems: [String] { doctor().filter { $0.status == .problem }.map(\.message) }

    @Test mutating func `the doctor reports a backup's warning until a backup has none`() throws {
        var result = BackupResult(startedAt: swarm.now, endedAt: swarm.now, target: "s3", mode: .pause)
        result.warning = "old snapshots were not removed"
        try changeVolume { $0.add(result) }
        #expect(doctor().contains { $0.message.hasSuffix("to s3 has a warning: old snapshots were not removed") })
        try backUp(hoursAgo: 0)
        #expect(!doctor().contains { $0.message.contains("has a warning") })
    }

    @Test mutating func `a healthy service says where its data is, and the doctor finds nothing`() throws {
        try backUp(hoursAgo: 3)
        #expect(try swarm.finding("volumes").details == ["volume data is on node1, backed up to s3 3h ago"])
        #expect(try swarm.finding("placement", of: "web.1").message.hasSuffix("because volume data is there"))
        #expect(doctor().isEmpty)
    }

    @Test mutating func `lost data has three choices`() throws {
        try setOptions(["volume.on-loss": "wait"])
        try changeOwner { $0.status.state = "down" }
        #expect(problems.isEmpty)
        try wait(.dataLost)
        #expect(try swarm.finding("volume-lost").remedies[1].hasPrefix("The swarm knows no backup of data."))
        try backUp(hoursAgo: 3)
        for subject in ["web", "web.1", "node1"] {
            let finding: Explanation.Finding = try swarm.finding("volume-lost", of: subject)
            #expect(finding.severity == .problem && finding.details == ["volume data is on node1, which is down"])
            #expect(finding.remedies[0].hasPrefix("Wait for node1"))
            #expect(finding.remedies[1].contains("from 3h ago, with `swarmctl volume restore --target s3 data`"))
            #expect(finding.remedies[2].contains("`swarmctl volume start-empty data`"))
        }
        #expect(try swarm.explain().mentions("com.swarmd.volume.on-loss=start-empty web"))
        swarm.apply([.remove(.node, "id-node1")])
        #expect(problems == ["volume data is on node1, which has been removed, and a task waits for it"])
    }

    @Test mutating func `another stack's volume and a backup's error stay hidden`() throws {
        try changeVolume { $0.isMissing = true }
        try backUp(hoursAgo: 1, error: "private")
        try wait(.dataLost)
        var audience: Explainer.Audience = Explainer.Audience()
        audience.seesOutput = false
        #expect(try swarm.explain().mentions("private"))
        #expect(try !swarm.explain(for: audience).mentions("private"))
        audience.seesStack = { $0 == "bank" }
        let details: [String] = try swarm.explain(for: audience).finding("volume-lost").details
        #expect(details == ["web.1: no suitable node (volume data waits)"])
        #expect(try !swarm.explain("node1", for: audience).mentions("volume data"))
    }

    @Test mutating func `a move is shown on both nodes`() throws {
        let item: VolumeOperation.Item = VolumeOperation.Item(name: "data", source: "id-node1", copy: nil)
        let move: VolumeOperation = VolumeOperation(
            id: "op", .move, volumes: [item], node: "id-node2", cause: "requested", startedAt: swarm.now)
        write { $0.put(move) }
        try wait(.arriving)
        #expect(try swarm.finding("volume-arriving").severity == .waiting)
        for subject in ["web", "node1", "node2"] {
            let details: [String] = try swarm.finding("volume-move", of: subject).details
            #expect(details.first?.hasPrefix("volume data is moving from node1 to node2") == true)
        }
    }

    @Test mutating func `a failed move is a problem only while the data has to move`() throws {
        let failure: TrackedVolume.MoveFailure = TrackedVolume.MoveFailure(
            count: 2, time: swarm.now, target: "id-node2", reason: "disk full", returningServices: ["id-web"])
        try changeVolume { $0.moveFailure = failure }
        #expect(try swarm.finding("volume-move-failed").severity == .info && problems.isEmpty)
        try changeOwner { $0.spec.availability = "drain" }
        let expected: [String] = [
            "2 moves of volume data failed, the last to node2 0s ago: disk full. The next attempt is in 20s.",
            "web.1 on node1 keeps running on the drained node until its data has moved.",
        ]
        #expect(try swarm.finding("volume-move-failed").details == expected && problems.count == 1)
        #expect(try swarm.explain("node1").mentions("until its data has moved, and the last move failed"))
    }

    @Test mutating func `data cannot move while no node suits all of its services`() throws {
        try changeOwner { $0.spec.availability = "drain" }
        try wait(.needsMove)
        #expect(try swarm.finding("volume-needs-move").details == ["volume data is on node1: availability is drain"])
        addService("tool", constraints: ["node.hostname==node1"])
        let finding: Explanation.Finding = try swarm.finding("volume-no-suitable-node")
        #expect(
            finding.severity == .problem && finding.details.last == "tool uses the data too, and can run on no node.")
    }

    @Test mutating func `a sticky slot with a record moves by a command`() throws {
        try setOptions(["placement.sticky": "true"])
        try changeOwner { $0.spec.availability = "drain" }
        try wait(.needsMove)
        let explanation: Explanation = try swarm.explain()
        #expect(explanation.mentions("swarmctl volume move --node NODE data") && !explanation.mentions("reassign"))
    }

    @Test mutating func `a separate copy and a restored swarm are named`() throws {
        write { $0.put(VolumeSurvey(awaitedNodes: ["id-node2"])) }
        try wait(.temporary)
        #expect(try swarm.finding("awaits-volume").details.first?.hasSuffix("yet: node2.") == true)
        try wait(.arriving)
        try changeVolume { $0.separateServices = ["web"] }
        let reasons: [String] = try swarm.explain().reasons
        #expect(reasons.contains("volume-separate") && !reasons.contains("volumes"))
    }

    @Test mutating func `only a good backup postpones the next one`() throws {
        func due(in store: ObjectStore) -> Timestamp? {
            store.volumes["data"].flatMap { VolumeHealth(of: $0, in: store).backupDue }
        }
        try backUp(hoursAgo: 6, error: "no such bucket")
        #expect(due(in: swarm.store) == nil && problems.isEmpty)
        try setOptions(["backup.target": "s3", "backup.schedule": "@hourly"])
        // The swarm's time is a full hour.
        #expect(due(in: swarm.store) == swarm.now + .seconds(3600) && problems.count == 1)
        try backUp(hoursAgo: 5)
        #expect(problems.isEmpty)
        try backUp(hoursAgo: 1, error: "no such bucket")
        #expect(due(in: swarm.store) == swarm.now + .seconds(60 - 4 * 3600))
    }

    @Test mutating func `a good backup elsewhere does not hide a schedule's missing target`() throws {
        try backUp(hoursAgo: 1)
        #expect(try VolumeHealth(of: #require(swarm.store.volumes["data"]), in: swarm.store).missingTarget == nil)
        try setOptions(["backup.target": "typo", "backup.schedule": "@daily"])
        #expect(try VolumeHealth(of: #require(swarm.store.volumes["data"]), in: swarm.store).missingTarget == "typo")
    }

    @Test mutating func `a missing program is a problem only where it is needed`() throws {
        #expect(doctor(missing: ["rsync", "restic"], isManager: false).map(\.status) == [.problem, .note])
        swarm.apply([.remove(.node, "id-node2")])
        #expect(doctor(missing: ["rsync", "restic"]).allSatisfy { $0.status == .note })
    }
}
