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

    /// Of the draft and of its snapshot. An address that this plan frees stays in use: parts of it may be rejected.
    private var stored: [NetworkAddresses] = []
    /// Whether an address is taken, where this pass has decided it.
    private var decided: [IPv4Address: Bool] = [:]
    /// By task ID.
    private var reservations: [ObjectID: Reservation] = [:]
    private let range: ClosedRange<IPv4Address>
    private let count: Int
    /// The offset in the range at which the search continues.
    private var position = 0
    /// How many addresses the search for one that was never used has passed.
    private var searched: Int = 0
    /// The store's record of freed addresses, oldest first.
    private var recorded: [IPv4Address] = []
    private lazy var recordedSet: Set<IPv4Address> = Set(recorded)
    /// Addresses that were in use before, in the order in which they were freed. Some may be taken again.
    private lazy var freed: ArraySlice<IPv4Address> = (unrecorded() + recorded).filter(range.contains)[...]
    /// Reserved addresses that this pass has released. They come after those.
    private var released: ArraySlice<IPv4Address> = []

    /// A book in which only the network's own addresses are used; nil if the network has no room at all.
    init?(of network: Network) {
        guard let subnet = network.subnet, let gateway = network.gateway else { return nil }
        let block = network.ipam?.configs?.first?.range.flatMap { IPv4Subnet($0) } ?? subnet
        let first = block.network.advanced(by: block.network == subnet.network ? 1 : 0)
        let last = block.broadcast.advanced(by: block.broadcast == subnet.broadcast ? -1 : 0)
        guard first <= last else { return nil }
        range = first...last
        count = Int(last.value - first.value) + 1
        take(gateway)
        // The node's own address on the routing mesh.
        if network.spec.ingress == true { take(subnet.broadcast.advanced(by: -1)) }
    }

    init?(of network: Network, in draft: StoreDraft, replacements: [Replacement]) {
        self.init(of: network)
        stored = [draft.store, draft.base].map { $0.lookups.addresses[network.id] }
        if let highest = stored.compactMap(\.highest).max(), range.contains(highest) {
            position = Int(highest.value - range.lowerBound.value + 1) % count
        }
        recorded = draft.base.freed.addresses(onNetwork: network.id)
        let own: [Replacement] = replacements.filter { $0.networkIDs.contains(network.id) }
        let successors = Dictionary(own.map { ($0.predecessorID, $0.taskID) }) { _, newer in newer }
        for (predecessor, successor) in successors {
            guard let address = draft.store.tasks[predecessor]?.address(on: network.id), decided[address] == nil,
                !isInUse(address), lastHolder(of: address)?.taskID == predecessor
            else { continue }
            reservations[successor] = Reservation(address: address, isPredecessors: true)
            take(address)
        }
        for replacement in own where reservations[replacement.taskID] == nil {
            guard let address = nextFree() else { break }
            reservations[replacement.taskID] = Reservation(address: address, isPredecessors: false)
            take(address)
        }
    }

    /// It reads every address that has a holder.
    var freeCount: Int {
        count - Set(stored.flatMap(\.all)).union(decided.keys).count { range.contains($0) && isTaken($0) }
    }

    func isTaken(_ address: IPv4Address) -> Bool {
        decided[address] ?? (isInUse(address) || lastHolder(of: address)?.awaitsRestart == true)
    }

    private func isInUse(_ address: IPv4Address) -> Bool { stored.contains { $0.isInUse(address) } }

    private func lastHolder(of address: IPv4Address) -> NetworkAddresses.FormerHolder? {
        stored.flatMap { $0.formerHolders(of: address) }.max { ($0.endedAt, $0.taskID) < ($1.endedAt, $1.taskID) }
    }

    /// The addresses that were freed under an earlier release, or too long ago for the record. Oldest first.
    private func unrecorded() -> [IPv4Address] {
        Set(stored.flatMap(\.all)).subtracting(recorded)
            .compactMap { address in lastHolder(of: address).map { ($0.endedAt, address) } }.sorted { $0 < $1 }.map(\.1)
    }

    /// The next address that was never used, or else the one that has been free longest. It stays free until taken.
    mutating func nextFree() -> IPv4Address? {
        while searched < count {
            let address: IPv4Address = range.lowerBound.advanced(by: position)
            if !recordedSet.contains(address), !isTaken(address), lastHolder(of: address) == nil { return address }
            (position, searched) = ((position + 1) % count, searched + 1)
        }
        while let oldest = freed.first, isTaken(oldest) { freed = freed.dropFirst() }
        if let oldest = freed.first { return oldest }
        while let oldest = released.first, isTaken(oldest) { released = released.dropFirst() }
        return released.first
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
        decided[reserved] = false
        if range.contains(reserved) { released.append(reserved) }
    }

    mutating func take(_ address: IPv4Address) { decided[address] = true }
}
