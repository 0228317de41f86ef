import Dispatching
import NameService
import Overlay
import SwarmCore
import SwarmModel

/// The sandboxes, endpoints and DNS records of this node's tasks.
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
    /// By service, ordered by task identifier.
    private(set) var endpoints: [ObjectID: [TaskEndpoint]] = [:]
    /// By service and network, ordered by address.
    private(set) var records: [ObjectID: [ObjectID: [EndpointRecord]]] = [:]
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
        guard old?.endpoint != new?.endpoint else { return true }
        if let service = old?.serviceID, let endpoint = old?.endpoint { remove(endpoint, from: service) }
        if let service = new?.serviceID, let endpoint = new?.endpoint { add(endpoint, to: service) }
        return true
    }

    private mutating func add(_ endpoint: TaskEndpoint, to service: ObjectID) {
        endpoints[service, default: []].insertInOrder(endpoint, by: \.taskID)
        for network in endpoint.addresses.keys {
            guard let record = endpoint.record(on: network, isAttachment: false) else { continue }
            records[service, default: [:]][network, default: []].insertInOrder(record, by: \.address)
        }
    }

    private mutating func remove(_ endpoint: TaskEndpoint, from service: ObjectID) {
        endpoints[service]?.removeAll { $0.taskID == endpoint.taskID }
        for network in endpoint.addresses.keys {
            records[service]?[network]?.removeAll { $0.containerID == endpoint.containerID }
        }
        if endpoints[service]?.isEmpty == true { (endpoints[service], records[service]) = (nil, nil) }
    }
}

extension Array {
    fileprivate mutating func insertInOrder(_ element: Element, by key: (Element) -> some Comparable) {
        let wanted = key(element)
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if key(self[middle]) < wanted { low = middle + 1 } else { high = middle }
        }
        insert(element, at: low)
    }
}
