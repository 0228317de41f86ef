import Events
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// The service `db` has the volume `Data` on `node1`.
@Suite struct VolumeEventTests {
    private var store: ObjectStore = ObjectStore()
    private var last: Commit = Commit(index: 0, time: .zero)
    private var volume: TrackedVolume = TrackedVolume(
        name: "Data", stack: "shop", copy: VolumeCopy(id: "c"), origin: nil)

    init() {
        var spec: ServiceSpec = ServiceSpec(name: "db", mode: ServiceMode(replicated: ReplicatedMode(replicas: 1)))
        spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "db"))
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "Data", target: "/data")]
        write { draft in
            draft.put(.service(Service(id: "db", spec: spec)))
            for number in 1...2 {
                var node: Node = Node(id: "n\(number)", status: NodeStatus(state: "ready"))
                node.description.hostname = "node\(number)"
                draft.put(.node(node))
            }
        }
        volume.setOwner(store.nodes["n1"])
        volume.hasData = true
        write { [volume] in $0.put(volume) }
    }

    private mutating func write(by author: PackedValue? = nil, _ change: (inout StoreDraft) -> Void) {
        var draft: StoreDraft = StoreDraft(store, maximumActions: .max)
        change(&draft)
        var transaction: Transaction = Transaction(actions: draft.actions, time: .zero)
        transaction.author = author
        last = store.apply(transaction, at: store.index + 1)
    }

    private mutating func setOwnerState(_ state: String) throws {
        var node: Node = try #require(store.nodes["n1"])
        node.status.state = state
        write { $0.put(.node(node)) }
    }

    private var events: [SwarmEvent] { VolumeEvent.all(in: last, store).map { $0.event(at: .zero) } }
    private var lines: [LogEntry] {
        CommitLog.entries(for: last, volumes: VolumeEvent.all(in: last, store), at: .zero) { _ in nil }
    }

    private func operation(_ action: VolumeOperation.Action, of names: [String]) -> VolumeOperation {
        let items: [VolumeOperation.Item] = names.map { VolumeOperation.Item(name: $0, source: "n1", copy: nil) }
        var operation: VolumeOperation = VolumeOperation(
            id: "op", action, volumes: items, node: "n2", cause: "requested", startedAt: .zero)
        operation.stack = "shop"
        return operation
    }

    @Test func `a new record is no event`() { #expect(events.isEmpty && store.volumes["Data"] != nil) }

    @Test mutating func `an operation has events when it starts and ends`() throws {
        var move: VolumeOperation = operation(.move, of: ["Data"])
        write { $0.put(move) }
        let event: SwarmEvent = try #require(events.first)
        #expect([event.type, event.action, event.scope, event.stack] == ["volume", "move", "swarm", "shop"])
        #expect(["state", "from", "to"].map { event.attributes[$0] } == ["started", "node1", "node2"])
        #expect(WebhookFilter("volume.move:state=started") != nil)
        move.phase = .stopping
        write { $0.put(move) }
        #expect(events.isEmpty)
        (move.phase, move.error) = (.failed, "disk full")
        write { $0.put(move) }
        #expect(lines.map(\.event) == ["volume.move.failed"] && lines.first?.fields["error"] == "disk full")
        write { $0.remove(.resource, "op") }
        #expect(events.isEmpty)
    }

    @Test mutating func `data is lost and found with its node`() throws {
        try setOwnerState("down")
        #expect(events.map(\.action) == ["lost"] && events.first?.attributes["reason"] == "down")
        try setOwnerState("ready")
        #expect(events.map(\.action) == ["found"])
        write { $0.remove(.node, "n1") }
        #expect(events.map { $0.attributes["reason"] } == ["removed"])
        volume.setOwner(store.nodes["n2"])
        write { [volume] in $0.put(volume) }
        #expect(events.map(\.action) == ["found"])
    }

    @Test mutating func `a failover is a warning that names the node with the data`() throws {
        try setOwnerState("down")
        let (copy, node): (VolumeCopy, Node?) = (volume.copy.successor(id: "d"), store.nodes["n2"])
        volume.replaceCopy(with: copy, origin: .failover, on: node, hasData: false)
        write { [volume] in $0.put(volume) }
        #expect(lines.map(\.event) == ["volume.failover"] && lines.map(\.level) == [.warning])
        #expect(events.first?.attributes == ["name": "Data", "from": "node1", "to": "node2"])
        volume.separateServices = ["tool"]
        write { [volume] in $0.put(volume) }
        #expect(events.map(\.action) == ["separate"] && events.first?.attributes["service"] == "tool")
    }

    @Test mutating func `a command's audit record names its volume, and not a backup's command`() throws {
        var author: ChangeAuthor = ChangeAuthor(.daemon, nodeID: "n1", hostname: "node1", epoch: 1)
        (author.action, author.volume) = ("volume.backup", "Data")
        var backup: VolumeOperation = operation(.backup, of: ["other", "Data"])
        backup.backup = VolumeBackupSettings(target: "s3", service: nil, isScheduled: false)
        backup.backup?.command = "dump -phunter2"
        write(by: try PackedValue(author)) { $0.put(backup) }
        var (tracker, describer): (CommitTracker, ChangeDescriber) = (CommitTracker(), ChangeDescriber())
        let record: AuditRecord? = tracker.note(last).flatMap { describer.record(of: $0) }
        let detail: String = "node n2, target s3, mode pause"
        #expect(record?.object == AuditObject("volume", name: "Data", id: "op", stack: "shop", detail: detail))
        #expect(record?.action == "volume.backup")
        #expect(AuditObject("volume", "Data", in: store)?.stack == "shop")
        #expect(AuditObject(createdBy: try LeaderCommand.volume(.cancel(operation: "op")).request()) == nil)
    }
}
