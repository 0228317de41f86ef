package import SwarmCore

/// The content of one network's table: which virtual address leads to which tasks, in the numbering of the
/// kernel's maps.
///
/// A service is one element `VIP : K<<20|id`, a task one element `id . slot : address`; no verdict changes
/// when either
/// does, so an update costs the same with ten services and with ten thousand. A service with a policy has chains of its
/// own instead.
package struct BalancerTable: Sendable, Equatable {
    /// The mark has 12 bits for the number of slots; more tasks than that share the first 4095 slots.
    package static let slotsMax = 4095
    /// Services with the same `id` modulo this share a round-robin counter.
    package static let buckets: UInt32 = 16

    package struct Entry: Sendable, Equatable, Identifiable {
        /// The virtual address.
        package var id: IPv4Address
        var serviceID: String
        /// 20 bits, the lowest free one when the service came, so that few services never share a counter.
        package var number: UInt32
        package var slots: [IPv4Address]
        package var policy = BalancingPolicy()

        package var mark: UInt32 { UInt32(slots.count) << 20 | number }
        package var bucket: UInt32 { number % BalancerTable.buckets }
        /// Canaries included.
        var allBackends: [IPv4Address] { slots + (policy.canary?.backends ?? []) }
    }

    package var gateway: IPv4Address
    /// Nil unless the network is dual-stack.
    package var ipv6: IPv6Mapping?
    /// The tasks on this node; each needs help to reach itself through its own service.
    package var members: Set<IPv4Address> = []
    /// Ingress only: what tells the doors of all nodes apart, their data-path addresses.
    package var doors: Set<IPv4Address> = []
    package private(set) var entries = KeyedList<Entry>()
    /// The round-robin chains that entries have needed so far. They stay.
    private(set) var classes: Set<ClassKey> = []
    private var services = KeyedList<VirtualService>()
    /// Services whose address another one has.
    private var shadowed: Set<String> = []
    private var nextNumber: UInt32 = 1
    /// The free numbers below `nextNumber`, the lowest last.
    private var freeNumbers: [UInt32] = []

    package init(gateway: IPv4Address) { self.gateway = gateway }

    package var hasCanary: Bool { entries.contains { $0.policy.canary != nil } }

    /// Takes over the services, moving as few slots as possible and keeping every number. Only services that changed
    /// are looked at.
    package mutating func setServices(_ wanted: KeyedList<VirtualService>) {
        let changes = wanted.changes(since: services)
        services = wanted
        var freed: [UInt32] = []
        for change in changes {
            guard let address = change.old?.virtualIP, address != change.new?.virtualIP,
                let entry = entries[id: address], entry.serviceID == change.id
            else { continue }
            freed.append(entry.number)
            entries.remove(id: address)
        }
        let waiting = shadowed.sorted().compactMap { wanted[id: $0] }
        shadowed = []
        for service in changes.compactMap(\.new) + waiting { put(service) }
        // Not given out in the same step, in which the old service's elements still exist.
        if !freed.isEmpty { freeNumbers = (freeNumbers + freed).sorted(by: >) }
    }

    private mutating func put(_ service: VirtualService) {
        var entry =
            entries[id: service.virtualIP]
            ?? Entry(id: service.virtualIP, serviceID: service.id, number: takeNumber(), slots: [])
        guard entry.serviceID == service.id else {
            shadowed.insert(service.id)
            return
        }
        let backends = Array(Set(service.backends).sorted().prefix(Self.slotsMax))
        (entry.slots, entry.policy) = (Self.rearrange(entry.slots, for: backends), service.policy)
        if !entry.slots.isEmpty, entry.policy.isPlain { classes.insert(ClassKey(entry)) }
        entries.put(entry)
    }

    private mutating func takeNumber() -> UInt32 {
        if let number = freeNumbers.popLast() { return number }
        nextNumber += 1
        return nextNumber - 1
    }

    /// Newcomers fill the gaps of those who left, then the last slots do; everybody else stays.
    static func rearrange(_ slots: [IPv4Address], for backends: [IPv4Address]) -> [IPv4Address] {
        let wanted = Set(backends)
        let present = Set(slots)
        var newcomers = backends.filter { !present.contains($0) }[...]
        var result = slots
        var index = 0
        while index < result.count {
            if wanted.contains(result[index]) {
                index += 1
            } else if let newcomer = newcomers.popFirst() {
                result[index] = newcomer
                index += 1
            } else {
                let last = result.removeLast()
                if index < result.count { result[index] = last }
            }
        }
        return result + newcomers
    }

    /// The addresses that were behind a service in `old` and are no longer behind it.
    package func departed(since old: BalancerTable) -> [IPv4Address] {
        entries.changes(since: old.entries)
            .flatMap { Set($0.old?.allBackends ?? []).subtracting($0.new?.allBackends ?? []) }.sorted()
    }

    /// The virtual addresses that get their first task: flows that were refused must be forgotten.
    package func awakened(since old: BalancerTable) -> [IPv4Address] {
        entries.changes(since: old.entries)
            .filter { $0.new?.allBackends.isEmpty == false && $0.old?.allBackends.isEmpty == true }.map(\.id)
    }
}
