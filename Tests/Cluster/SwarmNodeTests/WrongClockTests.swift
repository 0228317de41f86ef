import Orchestration
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A leader whose clock is wrong by a year or more, and is then corrected.
@Suite struct WrongClockTests {
    private static let year: Duration = .seconds(365 * 86_400)

    /// Finds every date by reflection, so that it covers a new field too.
    private func dates(in value: Any, at path: String = "") -> [(path: String, date: Timestamp)] {
        if let date = value as? Timestamp { return [(path, date)] }
        return Mirror(reflecting: value).children.flatMap { dates(in: $0.value, at: path + "." + ($0.label ?? "")) }
    }

    private func pathsAhead(in store: ObjectStore, of now: Timestamp) -> [String] {
        let objects: [Any] = [
            store.cluster as Any, store.nodes.sorted, store.services.sorted, store.tasks.sorted, store.volumes.all,
            store.volumes.operations,
        ]
        return dates(in: objects).filter { $0.date > now + .seconds(3600) }.map(\.path)
    }

    private func update(_ id: ObjectID, in node: inout NodeHarness, _ change: (inout ServiceSpec) -> Void) throws {
        let service: Service = try #require(node.store.services[id])
        var spec: ServiceSpec = service.spec
        change(&spec)
        try node.demand(.updateService(id: id, version: service.version.index, spec, .init()))
    }

    @Test(arguments: [false, true])
    func `no date stays in the future, and what came first still does`(isReplaced: Bool) throws {
        var node = NodeHarness()
        node.time = node.time + Self.year
        node.start()
        var ids: [ObjectID] = []
        for name in ["c", "b", "a"] {
            ids.append(try node.createService(NodeHarness.spec(name, replicas: 2)))
            node.advance(.seconds(1))
        }
        try update(ids[0], in: &node) { $0.taskTemplate.containerSpec?.env = ["A=1"] }
        node.advance(.seconds(30))
        node.exit(try #require(node.running(ids[1]).first?.status.containerStatus?.containerID), code: 1)
        let running: [ObjectID] = node.running(ids[2]).map(\.id).sorted()
        node.time = node.time + (.zero - Self.year)
        #expect(!pathsAhead(in: node.store, of: node.time).isEmpty)
        if isReplaced { node.restart() } else { node.send(.deadlineReached) }
        node.advance(.seconds(10))
        #expect(pathsAhead(in: node.store, of: node.time) == [])
        #expect(node.store.services.sorted.sorted { $0.createdAt < $1.createdAt }.map(\.id) == ids)
        #expect(node.running(ids[1]).count == 2 && node.running(ids[2]).map(\.id).sorted() == running)
    }

    @Test(arguments: [false, true])
    func `a volume's dates are taken back, unless the clock says 1970`(isUnset: Bool) throws {
        let now = Timestamp(nanoseconds: isUnset ? 0 : 1_800_000_000_000_000_000)
        let ahead = Timestamp(nanoseconds: 1_800_000_000_000_000_000) + Self.year
        let copy = VolumeCopy(id: "c")
        var volume = TrackedVolume(name: "data", stack: nil, copy: copy, origin: nil)
        volume.add(BackupResult(startedAt: ahead, endedAt: ahead + .seconds(9), target: "t", mode: .pause))
        volume.add(VerificationResult(time: ahead, target: "t", snapshot: "s"))
        volume.moveFailure = .init(count: 1, time: ahead, target: "n", reason: "", returningServices: [])
        (volume.primarySince, volume.hasData) = (ahead, true)
        var store = ObjectStore()
        var draft = StoreDraft(store, maximumActions: 9)
        draft.put(.cluster(Cluster(id: "c")))
        draft.put(volume)
        _ = store.apply(Transaction(actions: draft.actions, time: ahead), at: 1)
        draft = StoreDraft(store, maximumActions: 9)
        DateRepair.run(in: &draft, at: now)
        _ = store.apply(Transaction(actions: draft.actions, time: now), at: 2)
        #expect(isUnset ? draft.actions.isEmpty : pathsAhead(in: store, of: now) == [])
        let backup: BackupResult = try #require(store.volumes["data"]?.lastGoodBackup)
        #expect(backup.startedAt < backup.endedAt && store.volumes["data"]?.backups == [backup])
    }

    @Test func `a removed node is forgotten after its certificate's end, unless it is among the latest`() {
        var cluster = Cluster(id: "c")
        cluster.expel("first", at: Timestamp(nanoseconds: 0))
        for number in 0..<Cluster.removedNodesKept { cluster.expel("n\(number)", at: Timestamp(nanoseconds: 1)) }
        #expect(cluster.removedNodes?["first"] != nil)
        cluster.expel("last", at: Timestamp(nanoseconds: 0) + .seconds(91 * 86_400))
        #expect(cluster.removedNodes?["first"] == nil && cluster.removedNodes?.count == Cluster.removedNodesKept + 1)
    }

    @Test func `a jump ahead gives a waiting update its whole deadline again`() throws {
        var node = NodeHarness()
        node.start()
        let id: ObjectID = try node.createService(NodeHarness.spec("web"))
        try update(id, in: &node) {
            $0.labels = [ServiceOptionTable.prefix + "update.deadline": "60s"]
            $0.taskTemplate.placement = Placement(constraints: ["node.labels.absent==true"])
        }
        node.advance(.seconds(5))
        node.time = node.time + Self.year
        node.send(.deadlineReached)
        node.advance(.seconds(50))
        #expect(node.store.services[id]?.updateStatus?.state == "updating")
        node.advance(.seconds(120))
        #expect(node.store.services[id]?.updateStatus?.state != "updating")
    }
}
