import Dispatching
import Overlay
import SwarmCore
import SwarmModel

/// Derives the node's ``DesiredPolicy`` from its assignment and its tasks.
///
/// A changed task is indexed without the others of its service. Only networks with an allow list are indexed.
struct PolicyIndex: Sendable {
    /// One task of this node.
    struct LocalTask: Sendable, Equatable {
        var containerID: String
        var member: PolicyMember
        var isQuarantined: Bool
    }

    private var services = KeyedList<ServiceEndpoints>()
    private var overlays: Set<ObjectID> = []
    private var tasks: [ObjectID: LocalTask] = [:]
    private var quarantined: Set<String> = []
    /// By network: the members that have an allow list there.
    private var guarded: [ObjectID: Set<AddressOwners.Owner>] = [:]
    /// By network. ``policy(for:)`` adds those that `guarded` has gained.
    private var networks: [ObjectID: AddressOwners] = [:]
    /// Never used twice, because the kernel may still hold a list that was removed here.
    private var nextList: UInt32 = 1

    /// Replaces a task of this node, or removes it for nil. Returns whether the policy may have changed.
    mutating func update(_ id: ObjectID, to new: LocalTask?) -> Bool {
        let old = tasks[id]
        guard old != new else { return false }
        tasks[id] = new
        if let old, old.isQuarantined { quarantined.remove(old.containerID) }
        if let new, new.isQuarantined { quarantined.insert(new.containerID) }
        replace(.task(id), old?.member, with: new?.member)
        return true
    }

    mutating func policy(for assignment: Assignment) -> DesiredPolicy {
        follow(assignment)
        var policy = DesiredPolicy()
        policy.quarantined = quarantined
        for network in guarded.keys.sorted() {
            if networks[network] == nil { networks[network] = index(network) }
            policy.networks[network] = networks[network]?.network
        }
        return policy
    }

    private mutating func follow(_ assignment: Assignment) {
        let current = Set(assignment.networks.lazy.filter(\.spec.isOverlay).map(\.id))
        // A service's addresses count only on known overlays, so the services of a new one may not have changed.
        let added = current.subtracting(overlays)
        for network in overlays.subtracting(current) { (guarded[network], networks[network]) = (nil, nil) }
        overlays = current
        for change in assignment.services.changes(since: services) {
            guard !guarded.isEmpty || change.new?.optionLabels?[AllowRule.label] != nil else { continue }
            let (old, new): (PolicyMember?, PolicyMember?) = members(change.old, change.new)
            replace(.service(change.id), old, with: new)
        }
        services = assignment.services
        guard !added.isEmpty else { return }
        for network in added { networks[network] = nil }
        for service in services where service.optionLabels?[AllowRule.label] != nil {
            for network in member(service).addresses.keys { guarded[network, default: []].insert(.service(service.id)) }
        }
        for (id, task) in tasks where task.member.rules != nil {
            for network in task.member.addresses.keys { guarded[network, default: []].insert(.task(id)) }
        }
    }

    /// Without the unchanged tasks, unless the service's identity, rules or networks may have changed.
    private func members(_ old: ServiceEndpoints?, _ new: ServiceEndpoints?) -> (PolicyMember?, PolicyMember?) {
        if var before = old, var after = new, !after.name.isEmpty,
            let changes = EndpointChanges(from: before, to: after)
        {
            let ids: [ObjectID] = changes.changed.map(\.id) + changes.removed
            let former: [TaskEndpoint] = ids.compactMap { before.endpoints[id: $0] }
            let own: Set<ObjectID> = Set(after.networks).union(after.virtualIPs.keys)
            if (former + changes.changed).allSatisfy({ own.isSuperset(of: $0.addresses.keys) }) {
                (before.endpoints, after.endpoints) = (KeyedList(former), KeyedList(changes.changed))
                return (member(before), member(after))
            }
        }
        return (old.map(member), new.map(member))
    }

    private func member(_ service: ServiceEndpoints) -> PolicyMember { PolicyMember(service, overlays: overlays) }

    private mutating func replace(_ owner: AddressOwners.Owner, _ old: PolicyMember?, with new: PolicyMember?) {
        guard old != new, !guarded.isEmpty || new?.rules != nil else { return }
        for network in Set([old, new].compactMap { $0?.addresses.keys }.joined()).sorted() {
            if new?.rules != nil, new?.addresses[network] != nil {
                guarded[network, default: []].insert(owner)
            } else if guarded[network]?.remove(owner) != nil, guarded[network]?.isEmpty == true {
                (guarded[network], networks[network]) = (nil, nil)
            }
            networks[network]?.replace(owner, old, with: new, nextList: &nextList)
        }
    }

    private mutating func index(_ network: ObjectID) -> AddressOwners {
        var owners = AddressOwners(networkID: network)
        for service in services {
            owners.replace(.service(service.id), nil, with: member(service), nextList: &nextList)
        }
        for id in tasks.keys.sorted() { owners.replace(.task(id), nil, with: tasks[id]?.member, nextList: &nextList) }
        return owners
    }
}

extension AgentMachine {
    /// Nil while the task has no network namespace.
    func policyTask(of id: ObjectID, _ entry: TaskNetworkIndex.Entry?) -> PolicyIndex.LocalTask? {
        guard let sandbox = entry?.sandbox, let task = tasks[id] else { return nil }
        let service = task.serviceID.flatMap { assignment?.services[id: $0] }
        return PolicyIndex.LocalTask(
            containerID: sandbox.id, member: PolicyMember(task, sandbox, service: service),
            isQuarantined: task.quarantine != nil)
    }
}
