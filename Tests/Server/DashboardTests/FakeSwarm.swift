import FoundationEssentials
import Store
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import Dashboard

/// A store with the nodes `n1` and `n2`, which tests change one commit at a time.
struct FakeSwarm: Sendable {
    static let start = Timestamp(nanoseconds: 1_800_000_000 * 1_000_000_000)

    private(set) var store = ObjectStore()

    init() {
        commit(.create(.cluster(Cluster(id: "c"))))
        for id in ["n1", "n2"] { commit(.create(.node(Node(id: id, status: NodeStatus(state: "ready"))))) }
    }

    var view: ManagerView { ManagerView(store: store, nodeID: "n1", leaderID: "n1") }

    mutating func commit(_ action: StoreAction) {
        let commit = store.apply(Transaction(actions: [action], time: Self.start), at: store.index + 1)
        #expect(commit.rejected.isEmpty)
    }

    /// The service's ID is its name. It has a running task `ID.N`, in the container `cID.N`, on each of the nodes.
    mutating func addService(_ id: String, stack: String? = nil, on nodes: [String] = []) {
        var container = ContainerSpec(image: "busybox")
        container.env = ["PASSWORD=hunter2"]
        var spec = ServiceSpec(name: id, taskTemplate: TaskSpec(containerSpec: container))
        spec.labels = stack.map { [StackLabel.namespace: $0] }
        spec.mode.replicated = ReplicatedMode(replicas: UInt64(nodes.count))
        commit(.create(.service(Service(id: id, spec: spec))))
        for (slot, node) in zip(1..., nodes) {
            var task = SwarmTask(id: "\(id).\(slot)", spec: spec.taskTemplate, serviceID: id, slot: slot, nodeID: node)
            task.status = TaskStatus(state: .running, containerStatus: ContainerStatus(containerID: "c" + task.id))
            commit(.create(.task(task)))
        }
    }

    mutating func changeService(_ id: String, _ change: (inout Service) -> Void) throws {
        var service = try #require(store.services[id])
        change(&service)
        commit(.update(.service(service)))
    }

    mutating func changeTask(_ id: String, _ change: (inout SwarmTask) -> Void) throws {
        var task = try #require(store.tasks[id])
        change(&task)
        commit(.update(.task(task)))
    }
}

/// A manager whose clock jumps ahead at each sleep, unless it is frozen.
final class FakeSource: DashboardSource {
    struct State {
        var swarm = FakeSwarm()
        var isManager = true
        var isFrozen = false
        var now = FakeSwarm.start
        var counters: [ObjectID: NodeCounters] = [:]
        var trafficRounds = 0
    }

    let state = Mutex(State())

    func read() async throws(SwarmError) -> ObjectStore {
        guard let view = view() else { throw SwarmError(.unavailable, "not a manager") }
        return view.store
    }

    func view() -> ManagerView? { state.withLock { $0.isManager ? $0.swarm.view : nil } }
    func now() -> Timestamp { state.withLock { $0.now } }
    func counters(of nodes: [ObjectID]) -> [ObjectID: NodeCounters] { state.withLock { $0.counters } }

    func traffic(of nodes: [ObjectID]) -> [ObjectID: NodeTraffic] {
        state.withLock { $0.trafficRounds += 1 }
        return [:]
    }

    func sleep(for duration: Duration) async {
        try? await Task.sleep(for: .milliseconds(1))
        state.withLock { if !$0.isFrozen { $0.now = $0.now + duration } }
    }
}

extension Audience {
    static let all = Audience(stacks: .all, seesOutput: true)

    static func viewer(of stack: String) -> Audience {
        Audience(stacks: VisibleStacks(names: [stack]), seesOutput: false)
    }
}

/// Parsed JSON. A missing member is null.
enum JSON: Decodable, Equatable {
    case null
    case flag(Bool)
    case number(Double)
    case text(String)
    case list([JSON])
    case object([String: JSON])

    init(_ text: String) throws { self = try JSONDecoder().decode(JSON.self, from: Data(text.utf8)) }
    init(_ object: JSONValue) throws { try self.init(object.compact) }

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if let flag = try? value.decode(Bool.self) {
            self = .flag(flag)
        } else if let number = try? value.decode(Double.self) {
            self = .number(number)
        } else if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let list = try? value.decode([JSON].self) {
            self = .list(list)
        } else {
            self = .object(try value.decode([String: JSON].self))
        }
    }

    subscript(name: String) -> JSON { if case .object(let members) = self { members[name] ?? .null } else { .null } }

    var elements: [JSON] { if case .list(let list) = self { list } else { [] } }
    var names: [String] { if case .object(let members) = self { members.keys.sorted() } else { [] } }
    var string: String? { if case .text(let text) = self { text } else { nil } }
    var double: Double? { if case .number(let number) = self { number } else { nil } }
    /// Of a list of objects or of IDs.
    var ids: [String] { elements.compactMap { $0["ID"].string ?? $0.string }.sorted() }
}
