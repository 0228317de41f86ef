import Store
import SwarmCore
import SwarmModel

/// Resource accounting: what each node offers and what its tasks hold. It makes no decisions.
///
/// A node is addressed by its position in the order of IDs, because filters and scorers read these arrays many times.
struct NodeLedger {
    let nodes: [Node]
    let positions: [ObjectID: Int]
    /// The node is ready and active, and its containerd answers.
    let isAvailable: [Bool]
    /// 1 if the node is short of disk space or memory, and 0 otherwise.
    let pressures: [Int]
    let offeredNanoCPUs: [Int64]
    let offeredMemory: [Int64]
    /// The tasks of all services that are meant to run there. Sidecars do not count, so that a move changes it by one.
    private(set) var totals: [Int]
    private(set) var freeNanoCPUs: [Int64]
    private(set) var freeMemory: [Int64]
    private(set) var freeGeneric: [GenericPool]
    private(set) var hostPorts: [Set<PortConfig>]
    /// The nodes on which `add` has booked a standby, whose predecessor may be booked there too.
    private(set) var standbyNodes: Set<Int> = []

    init(of store: ObjectStore) {
        nodes = store.nodes.sorted
        positions = Dictionary(uniqueKeysWithValues: nodes.enumerated().map { ($1.id, $0) })
        offeredNanoCPUs = nodes.map { $0.description.resources.nanoCPUs ?? 0 }
        offeredMemory = nodes.map { $0.description.resources.memoryBytes ?? 0 }
        (freeNanoCPUs, freeMemory) = (offeredNanoCPUs, offeredMemory)
        freeGeneric = nodes.map { GenericPool(of: $0.description) }
        totals = nodes.map { _ in 0 }
        isAvailable = nodes.map {
            $0.status.state == "ready" && $0.spec.availability == "active" && !$0.description.isRuntimeUnresponsive
        }
        pressures = nodes.map { $0.description.pressures.isEmpty ? 0 : 1 }
        hostPorts = nodes.map { _ in [] }
        for (position, node) in nodes.enumerated() {
            let booking = store.booking(ofNode: node.id)
            for id in booking.isComplete ? [] : store.lookups.placement.irregularTasks(on: node.id) {
                store.tasks.visit(id) { _ = add($0, at: position) }
            }
            totals[position] = booking.tasks
            freeNanoCPUs[position] = freeNanoCPUs[position].saturatingSubtract(booking.nanoCPUs)
            freeMemory[position] = freeMemory[position].saturatingSubtract(booking.memoryBytes)
        }
    }

    /// Books a task on a node, and returns the generic resources that it has there.
    mutating func add(_ task: SwarmTask, at position: Int) -> [GenericResource]? {
        var given = task.genericResources
        if let reserved = task.bookedResources {
            freeNanoCPUs[position] = freeNanoCPUs[position].saturatingSubtract(reserved.nanoCPUs ?? 0)
            freeMemory[position] = freeMemory[position].saturatingSubtract(reserved.memoryBytes ?? 0)
        }
        if task.spec.resources?.reservations?.genericResources?.isEmpty == false || !task.deviceClaims.isEmpty {
            given = task.takeGenericResources(from: &freeGeneric[position])
        }
        if task.endpoint?.ports?.isEmpty == false || task.endpoint?.spec.ports?.isEmpty == false {
            hostPorts[position].formUnion(task.fixedHostPorts)
        }
        if task.takesRoom, task.partnerID == nil { totals[position] += 1 }
        if task.isStandby { standbyNodes.insert(position) }
        return given
    }

    /// The ledger as it will be when these tasks have stopped.
    func without(_ tasks: [SwarmTask]) -> NodeLedger {
        var ledger = self
        for task in tasks {
            if let position = task.nodeID.flatMap({ positions[$0] }) { ledger.release(task, at: position) }
        }
        return ledger
    }

    /// The tasks that must stop, beside `others`, for `isEnough` to hold; nil if all of them are too few.
    ///
    /// The first ones are spared first. The ledger ends as it was, and is changed only because copies are slow.
    mutating func fewest(
        of tasks: [SwarmTask], beside others: [SwarmTask], at position: Int, isEnough: (NodeLedger) -> Bool
    ) -> [SwarmTask]? {
        let amounts: (Int, Int64, Int64) = (totals[position], freeNanoCPUs[position], freeMemory[position])
        let named: (GenericPool, Set<PortConfig>) = (freeGeneric[position], hostPorts[position])
        defer {
            (totals[position], freeNanoCPUs[position], freeMemory[position]) = amounts
            (freeGeneric[position], hostPorts[position]) = named
        }
        for task in others + tasks { release(task, at: position) }
        guard isEnough(self) else { return nil }
        return tasks.filter { task in
            _ = add(task, at: position)
            guard !isEnough(self) else { return false }
            release(task, at: position)
            return true
        }
    }

    /// Keeps room for a task that does not fit yet. Which devices it will get is open, so all are kept.
    mutating func hold(for task: SwarmTask, at position: Int) {
        _ = add(task, at: position)
        if task.reservesDevices { freeGeneric[position].takeAll() }
    }

    private mutating func release(_ task: SwarmTask, at position: Int) {
        let reserved = task.bookedResources ?? Resources()
        freeNanoCPUs[position] = freeNanoCPUs[position].saturatingSubtract(-(reserved.nanoCPUs ?? 0))
        freeMemory[position] = freeMemory[position].saturatingSubtract(-(reserved.memoryBytes ?? 0))
        if let held = task.genericResources {
            // A device that the node no longer offers is not handed on.
            let offered = GenericPool(of: nodes[position].description)
            freeGeneric[position].release(held.filter { offered.holds([$0]) })
        }
        hostPorts[position].subtract(task.fixedHostPorts)
        if task.partnerID == nil { totals[position] -= 1 }
    }

    /// A task is being moved off the node. It no longer counts there, but keeps its reservations until it has stopped.
    mutating func discountTask(at position: Int) { totals[position] -= 1 }
}

extension SwarmTask {
    /// Whether it counts for the node that it was given to.
    var takesRoom: Bool { desiredState <= .complete && holdsResources }
    /// Whether its node still lacks what it was given: until it has ended, not only until it is told to.
    var holdsResources: Bool { !status.state.isTerminal && status.state >= .assigned }

    /// The host-mode ports that have a number.
    var fixedHostPorts: [PortConfig] {
        (endpoint?.ports ?? endpoint?.spec.ports ?? []).filter { $0.isHostMode && ($0.publishedPort ?? 0) != 0 }
            .map { PortConfig(proto: $0.effectiveProtocol, publishedPort: $0.publishedPort) }
    }
}
