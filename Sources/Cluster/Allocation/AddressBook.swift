import Store
import SwarmCore
import SwarmModel

/// The used, reserved and free addresses of one network during one planning pass.
///
/// Reservations are derived from the tasks in the store, so a new leader finds the same ones:
/// 1. The address of a task that has ended is reserved for the task that replaces it.
/// 2. Any other replacement gets a free address before new tasks and services do.
struct AddressBook {
    private struct Reservation {
        var address: IPv4Address
        /// The predecessor's address is used only if there is no other: clients may still have it cached.
        var isPredecessors: Bool
    }

    /// The last task that had an address which is free now.
    private struct FormerHolder {
        var endedAt: Timestamp
        var taskID: ObjectID
        /// The orchestrator has not yet decided whether to replace the task.
        var awaitsRestart: Bool
    }

    private(set) var freeCount: Int
    private var taken: Set<IPv4Address> = []
    /// By task ID.
    private var reservations: [ObjectID: Reservation] = [:]
    private let range: ClosedRange<IPv4Address>
    private let count: Int
    /// The offset in the range at which the search continues.
    private var position = 0
    /// How many addresses the search for one that was never used has passed.
    private var searched: Int = 0
    /// Addresses that were in use before, in the order in which they were freed. Some may be taken again.
    private var freed: ArraySlice<IPv4Address> = []
    private var usedBefore: Set<IPv4Address> = []

    /// A book in which only the network's own addresses are used; nil if the network has no room at all.
    init?(of network: Network) {
        guard let subnet = network.subnet, let gateway = network.gateway else { return nil }
        let block = network.ipam?.configs?.first?.range.flatMap { IPv4Subnet($0) } ?? subnet
        let first = block.network.advanced(by: block.network == subnet.network ? 1 : 0)
        let last = block.broadcast.advanced(by: block.broadcast == subnet.broadcast ? -1 : 0)
        guard first <= last else { return nil }
        range = first...last
        count = Int(last.value - first.value) + 1
        freeCount = count
        take(gateway)
        // The node's own address on the routing mesh.
        if network.spec.ingress == true { take(subnet.broadcast.advanced(by: -1)) }
    }

    init?(of network: Network, in draft: StoreDraft, replacements: [Replacement]) {
        self.init(of: network)
        var highest: IPv4Address?
        var holders: [IPv4Address: FormerHolder] = [:]
        // An address that this plan frees stays in use: parts of a plan may be rejected.
        for store in [draft.store, draft.base] {
            for address in store.virtualIPs(onNetwork: network.id) { take(address) }
            store.forEachTask(onNetwork: network.id) { task in
                guard let address = task.address(on: network.id) else { return }
                highest = max(highest ?? address, address)
                guard task.status.state.isTerminal else { return take(address) }
                if let known = holders[address], (known.endedAt, known.taskID) >= (task.status.timestamp, task.id) {
                    return
                }
                let awaitsRestart = task.desiredState <= .running && task.serviceID != nil && task.jobIteration == nil
                holders[address] = FormerHolder(
                    endedAt: task.status.timestamp, taskID: task.id, awaitsRestart: awaitsRestart)
            }
        }
        if let highest, range.contains(highest) { position = Int(highest.value - range.lowerBound.value + 1) % count }
        let recorded: [IPv4Address] = draft.base.freed.addresses(onNetwork: network.id)
        usedBefore = Set(recorded)
        // These were freed under an earlier release, or too long ago for the record.
        let earlier: [IPv4Address] = holders.filter { !usedBefore.contains($0.key) }
            .sorted { ($0.value.endedAt, $0.key) < ($1.value.endedAt, $1.key) }.map(\.key)
        usedBefore.formUnion(earlier)
        freed = (earlier + recorded).filter(range.contains)[...]
        reserve(for: replacements.filter { $0.networkIDs.contains(network.id) }, holders)
    }

    private mutating func reserve(for replacements: [Replacement], _ holders: [IPv4Address: FormerHolder]) {
        let successors = Dictionary(replacements.map { ($0.predecessorID, $0.taskID) }) { _, newer in newer }
        for (address, holder) in holders where !taken.contains(address) {
            if let successor = successors[holder.taskID] {
                reservations[successor] = Reservation(address: address, isPredecessors: true)
                take(address)
            } else if holder.awaitsRestart {
                take(address)
            }
        }
        for replacement in replacements where reservations[replacement.taskID] == nil {
            guard let address = nextFree() else { return }
            reservations[replacement.taskID] = Reservation(address: address, isPredecessors: false)
            take(address)
        }
    }

    func isTaken(_ address: IPv4Address) -> Bool { taken.contains(address) }

    /// The next address that was never used, or else the one that has been free longest. It stays free until taken.
    mutating func nextFree() -> IPv4Address? {
        guard freeCount > 0 else { return nil }
        while searched < count {
            let address: IPv4Address = range.lowerBound.advanced(by: position)
            if !taken.contains(address), !usedBefore.contains(address) { return address }
            (position, searched) = ((position + 1) % count, searched + 1)
        }
        while let oldest = freed.first, taken.contains(oldest) { freed = freed.dropFirst() }
        return freed.first
    }

    /// The address that the task would get.
    mutating func offer(to taskID: ObjectID) -> IPv4Address? {
        guard let reservation = reservations[taskID] else { return nextFree() }
        return reservation.isPredecessors ? nextFree() ?? reservation.address : reservation.address
    }

    /// Gives the task its address, and releases another one that was reserved for it.
    mutating func assign(_ address: IPv4Address, to taskID: ObjectID) {
        take(address)
        guard let reserved = reservations.removeValue(forKey: taskID)?.address, reserved != address else { return }
        taken.remove(reserved)
        guard range.contains(reserved) else { return }
        freeCount += 1
        freed.append(reserved)
    }

    mutating func take(_ address: IPv4Address) {
        if taken.insert(address).inserted, range.contains(address) { freeCount -= 1 }
    }
}
