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
        /// The addresses of `slots`, ascending.
        var sorted: [IPv4Address] = []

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
    /// The round-robin chains that entries need, or needed recently.
    private(set) var classes: Set<ClassKey> = []
    /// libnftables reads all chains for each change, and a growing service leaves one behind at each size.
    private static let spareClasses = 16
    /// With more classes than this, the next change drops the unused ones.
    private var classLimit = BalancerTable.spareClasses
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
        // Before the changes, because a packet may still carry the mark that they replace.
        if !changes.isEmpty, classes.count > classLimit {
            classes.formIntersection(entries.lazy.map(ClassKey.init))
            classLimit = classes.count + Self.spareClasses
        }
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
        for change in changes { if let service = change.new { put(service) } }
        for service in waiting { put(service) }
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
        let backends = Self.usable(service.backends)
        entry.slots = SlotOrder.rearrange(entry.slots, from: entry.sorted, to: backends)
        entry.sorted = backends
        entry.policy = service.policy
        if !entry.slots.isEmpty, entry.policy.isPlain { classes.insert(ClassKey(entry)) }
        entries.put(entry)
    }

    /// Ascending and without duplicates, as most lists are already.
    private static func usable(_ backends: [IPv4Address]) -> [IPv4Address] {
        let isAscending = backends.indices.dropFirst().allSatisfy { backends[$0 - 1].value < backends[$0].value }
        return Array((isAscending ? backends : Set(backends).sorted()).prefix(slotsMax))
    }

    private mutating func takeNumber() -> UInt32 {
        if let number = freeNumbers.popLast() { return number }
        nextNumber += 1
        return nextNumber - 1
    }

    /// The addresses that were behind a service in `old` and are no longer behind it.
    package func departed(since old: BalancerTable) -> [IPv4Address] {
        entries.changes(since: old.entries).flatMap { change -> Set<IPv4Address> in
            let (before, after) = (change.old?.allBackends ?? [], change.new?.allBackends ?? [])
            func moved(_ list: [IPv4Address], _ other: [IPv4Address]) -> [IPv4Address] {
                list.indices.filter { $0 >= other.count || list[$0] != other[$0] }.map { list[$0] }
            }
            return Set(moved(before, after)).subtracting(moved(after, before))
        }.sorted()
    }

    /// The virtual addresses that get their first task: flows that were refused must be forgotten.
    package func awakened(since old: BalancerTable) -> [IPv4Address] {
        entries.changes(since: old.entries)
            .filter { $0.new?.allBackends.isEmpty == false && $0.old?.allBackends.isEmpty == true }.map(\.id)
    }
}
