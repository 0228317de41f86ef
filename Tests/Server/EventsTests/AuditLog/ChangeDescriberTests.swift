import Events
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct ChangeDescriberTests {
    private struct Manager {
        var store = ObjectStore()
        var tracker = CommitTracker()
        var describer = ChangeDescriber()

        mutating func apply(_ actions: [StoreAction], at index: UInt64, action: String? = nil) throws -> AuditRecord? {
            let caller = Principal(.unix(uid: 7, gid: 7, pid: 99), role: .admin)
            var transaction = Transaction(actions: actions, time: time(Int(index)))
            transaction.author = try PackedValue(
                ChangeAuthor(caller, nodeID: "n1", hostname: "node1", epoch: 2, action: action))
            let entry = try Packed.decode(Transaction.self, from: Packed.encode(transaction))
            return tracker.note(store.apply(entry, at: index)).flatMap { describer.record(of: $0) }
        }
    }

    private var service: Service {
        var spec = ServiceSpec(name: "shop_web")
        spec.labels = [StackLabel.namespace: "shop"]
        spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "nginx"))
        return Service(id: "s1", spec: spec)
    }

    @Test func `an update names its fields and none of their values`() throws {
        var manager = Manager()
        let created = try #require(try manager.apply([.create(.service(service))], at: 1))
        #expect((created.action, created.actor, created.node) == ("service.create", "user:7", "node1"))
        #expect(created.object == AuditObject("service", name: "shop_web", id: "s1", stack: "shop", detail: "nginx"))
        var changed = try #require(manager.store.services["s1"])
        changed.spec.taskTemplate.containerSpec?.env = ["PASSWORD=hunter2"]
        (changed.spec.labels, changed.registryAuth) = (["note": "hunter2"], "hunter2")
        let updated = try #require(try manager.apply([.update(.service(changed))], at: 2))
        let labels = ["Labels." + StackLabel.namespace, "Labels.note"]
        #expect(updated.fields == labels + ["TaskTemplate.ContainerSpec.Env", "RegistryAuth"])
        #expect(updated.action == "service.update" && updated.object.stack == "shop")
        #expect(!String(decoding: updated.line, as: UTF8.self).contains("hunter2"))
        // The version is stale now.
        #expect(try manager.apply([.update(.service(changed))], at: 3) == nil)
        #expect(try manager.apply([.remove(.service, "s1")], at: 4)?.action == "service.remove")
    }

    @Test func `the record is of what was asked, not of the feature level`() throws {
        var manager = Manager()
        let level = try #require(try manager.store.recording(FeatureUse(level: .newest)))
        let record = try manager.apply([level, .create(.service(service))], at: 1, action: "service.rollback")
        #expect(record?.action == "service.rollback" && record?.object.id == "s1")
        let confirmation = try #require(try manager.store.recording(FeatureUse(level: .floor)))
        #expect(try manager.apply([confirmation], at: 2, action: "feature.confirm")?.action == "feature.confirm")
    }

    @Test func `a record covers the entries that its manager applied, and not those of a snapshot`() throws {
        var manager = Manager()
        _ = manager.tracker.note(manager.store.apply(Transaction(time: time(0)), at: 3))
        let first = try manager.apply([.create(.service(service))], at: 5)
        #expect(first?.position == AuditPosition(stream: "raft.2", sequence: 5, after: 0))
        _ = manager.store.apply(Transaction(time: time(0)), at: 40)
        let second = try manager.apply([.remove(.service, "s1")], at: 42)
        #expect(second?.position == AuditPosition(stream: "raft.2", sequence: 42, after: 40))
    }
}
