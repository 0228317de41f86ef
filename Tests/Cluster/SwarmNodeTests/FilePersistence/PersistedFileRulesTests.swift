import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

private struct Swarm {
    static let labels = ["com.swarmd.persist.file": "/data/file"]
    var store = ObjectStore()
    private var index: UInt64 = 0

    var rules: PersistedFileRules { PersistedFileRules(store) }

    mutating func apply(_ action: StoreAction) {
        index += 1
        _ = store.apply(Transaction(actions: [action], time: Timestamp(nanoseconds: Int64(index))), at: index)
    }

    /// Creates the service too, if it is new.
    mutating func addTask(_ id: String, of service: String = "edge", on node: String, desired: TaskState = .running) {
        if store.services[service] == nil {
            apply(.create(.service(Service(id: service, spec: ServiceSpec(name: service, labels: Self.labels)))))
        }
        var task = SwarmTask(id: id, serviceID: service, nodeID: node, desiredState: desired)
        task.serviceLabels = Self.labels
        apply(.create(.task(task)))
    }

    /// Takes the leader's steps until none is left.
    mutating func settle() {
        for _ in 1...4 {
            for request in rules.upkeep {
                switch request {
                case .resource(.remove(_, let id)): apply(.remove(.resource, id))
                case .removeSecret(let id): apply(.remove(.secret, id))
                case .createSecret(let spec):
                    var secret = Secret(id: "secret")
                    secret.spec = spec
                    #expect(throws: Never.self) { try spec.validate() }
                    apply(.create(.secret(secret)))
                default: Issue.record("unexpected \(request)")
                }
            }
        }
        #expect(rules.upkeep.isEmpty)
    }

    /// Returns whether the store changed.
    mutating func save(_ text: String, _ task: String, on node: String) throws -> Bool {
        switch try rules.change(saving: file(text), ofTask: task, on: node) {
        case .create(let spec): apply(.create(.resource(CustomResource(id: "file-\(spec.name)", spec: spec))))
        case .update(let id, _, let spec):
            var resource = try #require(store.resources[id])
            resource.spec = spec
            apply(.update(.resource(resource)))
        case nil: return false
        }
        return true
    }
}

private func file(_ text: String) -> PersistedFile {
    PersistedFile(content: Array(text.utf8), mode: 0o600, uid: 0, gid: 0)
}

struct PersistedFileRulesTests {
    @Test func `only the node of a service's task loads or saves its file`() throws {
        var swarm = Swarm()
        swarm.addTask("task", on: "a")
        swarm.addTask("other", of: "shop", on: "b")
        #expect(try swarm.save("key", "task", on: "a"))
        #expect(try !swarm.save("key", "task", on: "a"))
        #expect(try swarm.rules.file(forTask: "task", on: "a") == file("key"))
        #expect(try swarm.rules.file(forTask: "other", on: "b") == nil)
        #expect(throws: SwarmError.self) { try swarm.rules.file(forTask: "task", on: "b") }
        #expect(throws: SwarmError.self) { try swarm.save("forged", "task", on: "b") }
    }

    @Test func `a replaced task saves until its replacement starts, and loads nothing`() throws {
        var swarm = Swarm()
        swarm.addTask("old", on: "a", desired: .shutdown)
        swarm.addTask("new", on: "b")
        #expect(try swarm.save("last words", "old", on: "a"))
        var new = try #require(swarm.store.tasks["new"])
        new.status.state = .starting
        swarm.apply(.update(.task(new)))
        #expect(try !swarm.save("stale", "old", on: "a"))
        #expect(try swarm.rules.file(forTask: "new", on: "b") == file("last words"))
        #expect(throws: SwarmError.self) { try swarm.rules.file(forTask: "old", on: "a") }
    }

    @Test func `at the limit a new file is refused and an existing one is still replaced`() throws {
        var swarm = Swarm()
        for number in 0...PersistedFileRules.maximumFiles { swarm.addTask("t\(number)", of: "s\(number)", on: "a") }
        for number in 1...PersistedFileRules.maximumFiles { #expect(try swarm.save("one", "t\(number)", on: "a")) }
        #expect(throws: SwarmError.self) { try swarm.save("one", "t0", on: "a") }
        #expect(try swarm.save("two", "t1", on: "a"))
    }

    @Test func `a file is discarded once neither spec has the label`() throws {
        var swarm = Swarm()
        swarm.addTask("task", on: "a")
        #expect(try swarm.save("key", "task", on: "a"))
        for isKept in [true, false] {
            var service = try #require(swarm.store.services["edge"])
            service.previousSpec = service.spec
            service.spec.labels = [:]
            swarm.apply(.update(.service(service)))
            swarm.settle()
            #expect(swarm.store.resources(ofKind: PersistedFile.kind).isEmpty != isKept)
        }
        #expect(try !swarm.save("late", "task", on: "a"))
    }

    @Test(arguments: [false, true])
    func `a file outlives its service, for the next one of that name and stack`(hasStopped: Bool) throws {
        var swarm = Swarm()
        swarm.addTask("old", on: "a")
        #expect(try swarm.save("key", "old", on: "a"))
        swarm.apply(.remove(.service, "edge"))
        swarm.settle()
        #expect(try swarm.save("last words", "old", on: "a"))
        if hasStopped { swarm.apply(.remove(.task, "old")) }
        swarm.settle()
        #expect(swarm.store.secrets.count == (hasStopped ? 1 : 0))
        for (id, stack) in [("foreign", "other"), ("next", nil)] {
            var spec = ServiceSpec(name: "edge", labels: Swarm.labels)
            spec.labels?[StackLabel.namespace] = stack
            swarm.apply(.create(.service(Service(id: id, spec: spec))))
            swarm.addTask(id, of: id, on: "a")
            #expect(try swarm.rules.file(forTask: id, on: "a") == (stack == nil ? file("last words") : nil))
            if stack != nil { swarm.apply(.remove(.service, id)) }
        }
        #expect(try swarm.save("new", "next", on: "a"))
        swarm.settle()
        #expect(swarm.store.secrets.count == 0)
        #expect(swarm.store.resources(ofKind: PersistedFile.kind).map(\.spec.name) == ["next"])
    }
}
