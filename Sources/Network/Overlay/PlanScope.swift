import LoadBalancer
import SwarmCore

/// The containers that a plan must look at. Leaving out the others keeps the cost of starting one independent of how
/// many are running.
struct PlanScope {
    /// Nil is every container.
    private let changed: Set<String>?

    /// `applied` is a desired state that the kernel matches completely, or nil if there is none.
    init(_ desired: DesiredNetworking, since applied: DesiredNetworking?) {
        guard let applied, applied.tunnel?.address == desired.tunnel?.address, applied.untouched == desired.untouched,
            applied.networks.allSatisfy({ Self.looksTheSameToContainers($0.value, desired.networks[$0.key]) })
        else {
            changed = nil
            return
        }
        // Immediate if the two share their storage.
        guard desired.sandboxes != applied.sandboxes else {
            changed = []
            return
        }
        var ids: Set<String> = []
        var keptCount: Int = 0
        for (id, sandbox) in desired.sandboxes {
            let former: DesiredSandbox? = applied.sandboxes[id]
            if former != nil { keptCount += 1 }
            if former != sandbox { ids.insert(id) }
        }
        if keptCount < applied.sandboxes.count {
            ids.formUnion(applied.sandboxes.keys.lazy.filter { desired.sandboxes[$0] == nil })
        }
        changed = ids
    }

    var isEverything: Bool { changed == nil }

    /// By network: the addresses of this node's containers. While no container changes, the balancers know them.
    func members(_ desired: DesiredNetworking, _ observed: ObservedNetworking) -> [String: Set<IPv4Address>] {
        let known: [String: Set<IPv4Address>] = observed.networks.compactMapValues { $0.balancer?.members }
        let isCurrent: Bool = changed?.isEmpty == true && desired.networks.keys.allSatisfy { known[$0] != nil }
        return isCurrent ? known : NetworkPlanner.members(desired)
    }

    /// The keys that are in scope, sorted.
    func ids<Value>(in sandboxes: [String: Value]) -> [String] {
        (changed.map { $0.filter { sandboxes[$0] != nil } } ?? Set(sandboxes.keys)).sorted()
    }

    /// The bridge ports that are in scope, sorted.
    func ports(of network: ObservedNetwork, _ observed: ObservedNetworking) -> [PortID] {
        guard let changed else { return network.ports.sorted() }
        let own: [PortID] = changed.flatMap { id in
            (observed.sandboxes[id]?.interfaces ?? [:]).keys.map { PortID(sandboxID: id, index: $0) }
        }
        return own.filter(network.ports.contains).sorted()
    }

    private static func looksTheSameToContainers(_ old: DesiredNetwork, _ new: DesiredNetwork?) -> Bool {
        guard var new else { return false }
        (new.services, new.remotes, new.lost) = (old.services, old.remotes, old.lost)
        return new == old
    }
}
