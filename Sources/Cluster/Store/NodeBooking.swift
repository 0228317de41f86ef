import SwarmModel

/// The sum of what a node's tasks hold, kept up to date by the store so that a plan need not read every task.
package struct NodeBooking: Sendable, Equatable {
    /// The tasks that are meant to run there, without sidecars.
    package private(set) var tasks: Int = 0
    package private(set) var nanoCPUs: Int64 = 0
    package private(set) var memoryBytes: Int64 = 0
    /// Tasks that hold what a sum cannot express: host ports, generic resources, or amounts that could overflow it.
    private var irregularTasks: Int = 0

    private static let summable: ClosedRange<Int64> = 0...(1 << 42)

    init() {}

    /// What one task holds; nil before it has a node and after it has ended.
    init?(_ task: SwarmTask) {
        guard task.status.state >= .assigned, !task.status.state.isTerminal else { return nil }
        let reserved = task.bookedResources
        let (cpus, memory): (Int64, Int64) = (reserved?.nanoCPUs ?? 0, reserved?.memoryBytes ?? 0)
        let ports: [PortConfig] = task.endpoint?.ports ?? task.endpoint?.spec.ports ?? []
        tasks = task.desiredState <= .complete && task.partnerID == nil ? 1 : 0
        if Self.summable.contains(cpus), Self.summable.contains(memory), reserved?.genericResources?.isEmpty != false,
            task.genericResources == nil, !ports.contains(where: \.isHostMode)
        {
            (nanoCPUs, memoryBytes) = (cpus, memory)
        } else {
            irregularTasks = 1
        }
    }

    /// Whether the sums say everything. Otherwise the node's tasks must be read.
    package var isComplete: Bool { irregularTasks == 0 }

    mutating func add(_ other: NodeBooking, times sign: Int) {
        tasks += sign * other.tasks
        nanoCPUs += Int64(sign) * other.nanoCPUs
        memoryBytes += Int64(sign) * other.memoryBytes
        irregularTasks += sign * other.irregularTasks
    }
}
