import Dispatching
import Execution
import SwarmCore
import SwarmModel

/// The outside addresses that this node knows, and which of them its probes keep out of DNS and the balancers.
///
/// A new address with a probe gets no traffic until the probe passes. An address that already gets traffic keeps it
/// when a probe is added and when swarmd restarts.
struct ExternalEndpoints: Sendable {
    /// The identifiers of the endpoints that get no traffic from this node.
    private(set) var excluded: Set<ObjectID> = []
    /// By service. An endpoint without a probe has no entry in `targets`.
    private var endpoints: [ObjectID: Set<ObjectID>] = [:]
    private var targets: [ObjectID: ProbeTarget] = [:]
    private var changes: [ProbeChange] = []
    /// The endpoints that had traffic before the restart and have not been seen since.
    private var formerlyServing: Set<ObjectID>

    init(formerlyServing: Set<ObjectID>) { self.formerlyServing = formerlyServing }

    /// The identifiers of the endpoints that get traffic from this node.
    var serving: [ObjectID] { endpoints.values.joined().filter { !excluded.contains($0) }.sorted() }

    /// Replaces one service, or removes it for nil.
    mutating func update(_ id: ObjectID, from old: ServiceEndpoints?, to service: ServiceEndpoints?) {
        let known: Set<ObjectID> = endpoints[id] ?? []
        let changed: [TaskEndpoint] = service?.endpoints.changes(since: old?.endpoints ?? []).compactMap(\.new) ?? []
        guard !known.isEmpty || changed.contains(where: \.isExternal) else { return }
        let current: [TaskEndpoint] = service?.endpoints.filter(\.isExternal) ?? []
        let settings: ProbeSettings? = service.flatMap { ProbeSettings($0.options) }
        endpoints[id] = current.isEmpty ? nil : Set(current.map(\.taskID))
        for removed in known.subtracting(endpoints[id] ?? []).sorted() { stopProbing(removed) }
        for endpoint in current {
            let isNew: Bool = formerlyServing.remove(endpoint.taskID) == nil && !known.contains(endpoint.taskID)
            guard let settings, let address = endpoint.addresses.values.first else {
                stopProbing(endpoint.taskID)
                continue
            }
            let target = ProbeTarget(
                name: endpoint.taskName, serviceID: id, stack: service?.stack, location: .external(address),
                settings: settings)
            guard targets.updateValue(target, forKey: endpoint.taskID) != target else { continue }
            var readiness: Readiness = excluded.contains(endpoint.taskID) ? .notReady : .ready
            if isNew {
                excluded.insert(endpoint.taskID)
                readiness = .starting
            }
            changes.append(.set(id: endpoint.taskID, target, readiness))
        }
    }

    /// Records a probe's verdict. Returns whether the endpoint entered or left traffic.
    mutating func record(_ id: ObjectID, isReady: Bool) -> Bool {
        guard targets[id] != nil else { return false }
        return isReady ? excluded.remove(id) != nil : excluded.insert(id).inserted
    }

    mutating func takeChanges() -> [ProbeChange] {
        defer { changes = [] }
        return changes
    }

    private mutating func stopProbing(_ id: ObjectID) {
        excluded.remove(id)
        if targets.removeValue(forKey: id) != nil { changes.append(.remove(id: id)) }
    }
}

extension NodeMachine {
    /// For ``AgentFacts/servingExternalEndpoints`` after a restart; nil until the node has an assignment.
    package var servingExternalEndpoints: [String]? { agent.assignment == nil ? nil : agent.external.serving }
}
