import Dispatching
import NameService
import Overlay
import SwarmCore
import SwarmModel

/// The sandboxes and endpoints of this node's tasks.
///
/// The agent updates the entry of a task when that task changes, so starting a task does not recompute the others.
struct TaskNetworkIndex: Sendable {
    /// The contribution of one task.
    struct Entry: Sendable, Equatable {
        var containerID: String
        var serviceID: ObjectID?
        /// Nil while the task needs no network namespace.
        var sandbox: DesiredSandbox?
        var scope: ResolverScope?
        /// DNS servers that replace the host's.
        var upstreams: [String]?
        /// Nil while the task neither serves nor has names.
        var endpoint: TaskEndpoint?
        var hasHostModePorts = false
    }

    private var entries: [ObjectID: Entry] = [:]
    /// By container identifier, like `scopes` and `upstreams`.
    private(set) var sandboxes: [String: DesiredSandbox] = [:]
    private(set) var scopes: [String: ResolverScope] = [:]
    private(set) var upstreams: [String: [String]] = [:]
    /// By service.
    private(set) var endpoints: [ObjectID: KeyedList<TaskEndpoint>] = [:]
    private(set) var tasksOnLocalNetwork: Set<ObjectID> = []
    private(set) var tasksWithHostModePorts: Set<ObjectID> = []

    func tasks(of services: Set<ObjectID>) -> [ObjectID] {
        entries.compactMap { id, entry in entry.serviceID.map(services.contains) == true ? id : nil }
    }

    /// Replaces the entry of a task, or removes it for nil. Returns whether the index changed.
    mutating func update(_ task: ObjectID, to new: Entry?) -> Bool {
        let old = entries[task]
        guard old != new, let containerID = (new ?? old)?.containerID else { return false }
        entries[task] = new
        // The daemon holds a copy of these dictionaries, so an assignment that changes nothing would still copy them.
        if old?.sandbox != new?.sandbox { sandboxes[containerID] = new?.sandbox }
        if old?.scope != new?.scope { scopes[containerID] = new?.scope }
        if old?.upstreams != new?.upstreams { upstreams[containerID] = new?.upstreams }
        if new?.hasHostModePorts == true {
            tasksWithHostModePorts.insert(task)
        } else {
            tasksWithHostModePorts.remove(task)
        }
        if new?.sandbox?.defaultNetwork == AgentMachine.localNetworkID {
            tasksOnLocalNetwork.insert(task)
        } else {
            tasksOnLocalNetwork.remove(task)
        }
        guard old?.endpoint != new?.endpoint, let service = (new ?? old)?.serviceID else { return true }
        endpoints[service, default: []][id: task] = new?.endpoint
        if endpoints[service]?.isEmpty == true { endpoints[service] = nil }
        return true
    }
}
