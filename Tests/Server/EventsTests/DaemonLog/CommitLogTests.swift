import Events
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct CommitLogTests {
    private let time = Timestamp(nanoseconds: 1_700_000_000_000_000_000)

    /// The entries of one commit that takes an object through these versions.
    private func entries(_ versions: [StoreObject?], age: Duration = .zero) -> [LogEntry] {
        let changes = zip(versions, versions.dropFirst()).map { StoreChange(before: $0, after: $1) }
        return CommitLog.entries(for: Commit(index: 1, time: time, changes: changes), at: time + age) { "host-\($0)" }
    }

    private func node(_ state: String, _ message: String? = nil, edit: (inout Node) -> Void = { _ in }) -> StoreObject {
        var node = Node(id: "n1", status: NodeStatus(state: state, message: message, addr: "10.0.0.1"))
        node.description.hostname = "node1"
        edit(&node)
        return .node(node)
    }

    private func task(_ state: TaskState, _ error: String? = nil, desired: TaskState = .running) -> StoreObject {
        var task = SwarmTask(id: "t1", slot: 2, nodeID: "n1", desiredState: desired, serviceName: "web")
        task.spec.containerSpec = ContainerSpec()
        task.spec.containerSpec?.command = ["/bin/server", "--key=opensesame"]
        task.spec.containerSpec?.env = ["PASSWORD=hunter22"]
        task.status = TaskStatus(state: state, err: error, containerStatus: ContainerStatus(exitCode: 137))
        return .task(task)
    }

    private func service(_ state: String?, _ message: String = "", start: Int = 0, promoted: Bool? = nil) -> StoreObject
    {
        var service = Service(id: "s1")
        service.spec.name = "web"
        service.updateStatus = state.map {
            UpdateStatus(state: $0, startedAt: time + .seconds(start), message: message)
        }
        if let promoted {
            service.canary = CanaryProgress(at: time)
            service.canary?.isPromoted = promoted
        }
        return .service(service)
    }

    @Test func `a node is logged from its join to its removal`() {
        let found = entries([
            nil, node("unknown"), node("ready"), node("ready") { $0.spec.labels = ["a": "b"] },
            node("unknown", "no heartbeat"), node("down", "heartbeat failure"), node("ready"),
            node("down", "the node left the swarm"), node("down", "the node left the swarm"), nil,
        ])
        let events = ["joined", "ready", "unresponsive", "down", "ready", "left", "removed"]
        #expect(found.map(\.event) == events.map { "node.\($0)" })
        let expected = [
            "event": "node.down", "node.id": "n1", "node.name": "node1", "node.role": "worker",
            "node.address": "10.0.0.1", "reason": "heartbeat failure",
        ]
        #expect(found.first { $0.event == "node.down" }?.fields == expected)
    }

    @Test func `changes of role, availability and reachability are logged`() {
        let changed = node("ready") { $0.spec = NodeSpec(role: "manager", availability: "drain") }
        #expect(entries([node("ready"), changed]).map(\.event) == ["node.role", "node.availability"])
        let versions: [StoreObject?] = ["reachable", "unreachable", "reachable"].map { state in
            node("ready") { $0.managerStatus = ManagerStatus(reachability: state) }
        }
        #expect(entries(versions).map(\.event) == ["manager.unreachable", "manager.reachable"])
    }

    @Test(arguments: [
        (TaskState.failed, "task: non-zero exit (137)", "task.failed"),
        (.failed, "task: non-zero exit (137): out of memory", "task.oom"),
        (.failed, "task: non-zero exit (137): out of memory: dockerexec: unhealthy container", "task.unhealthy"),
        (.rejected, "No such image: web", "task.rejected"),
    ])
    func `a failed task is logged once, with its cause`(state: TaskState, error: String, event: String) {
        let found = entries([task(.starting), task(state, error), task(state, error, desired: .shutdown), nil])
        let expected = [
            "event": event, "error": error, "exit_code": "137", "service.name": "web", "task.id": "t1",
            "task.name": "web.2", "node.id": "n1", "node.name": "host-n1",
        ]
        #expect(found.map(\.fields) == [expected])
    }

    @Test(arguments: [TaskState.complete, .shutdown])
    func `a task that ends normally is not logged`(end: TaskState) {
        #expect(entries([nil, task(.new), task(.pending), task(.assigned), task(.running), task(end), nil]) == [])
    }

    @Test func `a pending task is logged when the reason changes`() {
        let found = entries([
            nil, task(.new, "no address"), task(.pending, "no suitable node"), task(.pending, "no suitable node"),
            task(.pending, "other", desired: .remove),
        ])
        #expect(found.map(\.event) == ["task.pending", "task.pending"])
        #expect(found.map { $0.fields["error"] } == ["no address", "no suitable node"])
    }

    @Test(arguments: [
        ("/bin/server: hunter22 and opensesame are wrong", "/bin/server: [hidden] and [hidden] are wrong"),
        (#"expanding env failed: expanding env "A=x\"{{y": bad"#, "expanding env failed: [hidden]"),
        (#"failed to expand secret key: function "abc" not defined"#, "failed to expand secret key: [hidden]"),
    ])
    func `secret values in an error are hidden`(error: String, expected: String) {
        #expect(entries([task(.starting), task(.failed, error)]).map { $0.fields["error"] } == [expected])
    }

    @Test func `each stage of an update and of a rollback is logged once`() {
        let found = entries([
            service(nil), service("updating"), service("updating"), service("updating", "waiting for an address"),
            service("updating", start: 1), service("paused", "task t1 failed", start: 1), service("rollback_started"),
            service("rollback_paused"), service("rollback_completed"), service(nil), service("completed"),
        ])
        let expected: [String?] = [
            "update.started", "update.status", "update.started", "update.paused", "rollback.started",
            "rollback.paused", "rollback.completed", "update.completed",
        ]
        #expect(found.map(\.event) == expected)
        #expect(found.first { $0.event == "update.paused" }?.fields["status"] == "task t1 failed")
    }

    @Test func `a canary's steps and its promotion are logged`() {
        let found = entries([
            service(nil), service("updating", "canary step 1 of 2", promoted: false),
            service("updating", "canary step 2 of 2", promoted: false),
            service("updating", "update in progress", promoted: true),
        ])
        #expect(found.map(\.event) == ["update.started", "canary.step", "canary.step", "canary.promoted"])
    }

    @Test func `only an old commit states its time`() {
        #expect(entries([nil, node("ready")], age: .seconds(1)).map { $0.fields["committed"] } == [nil])
        #expect(entries([nil, node("ready")], age: .seconds(60)).map { $0.fields["committed"] } == [time.description])
    }
}
