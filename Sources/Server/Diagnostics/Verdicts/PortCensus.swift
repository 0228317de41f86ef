import Admission
package import Store
package import SwarmModel

/// A port on which a task does not listen.
struct PortGap: Hashable {
    let port: TaskPort
    let reason: StatusReason
    /// To follow the task's name.
    let problem: String
    let isRouted: Bool
    let isOverdue: Bool
    /// The task listens on another of its ports, so this one may be meant to be closed.
    let isOptional: Bool
    /// The socket is bound to one of the task's own addresses, which is what its host name resolves to.
    let isOnOneNetwork: Bool
    let isMeantToBeOpen: Bool

    static func all(of task: SwarmTask) -> [PortGap] {
        guard let seen = task.status.listeners else { return [] }
        return seen.missing.map { port in
            let isRouted: Bool = task.edgePorts?.contains(port.port) == true
            return PortGap(
                port: port.port, reason: seen.reason(for: port), problem: seen.problem(of: port), isRouted: isRouted,
                isOverdue: seen.isOverdue,
                isOptional: port.state == .closed && !isRouted && seen.missing.count < seen.ports.count,
                isOnOneNetwork: port.state == .otherAddress && port.address?.contains(":") == false,
                isMeantToBeOpen: task.isMeantToListen(on: port.port))
        }
    }

    var remedy: String {
        let setting: String = isRouted ? "the label loadbalancer.server.port" : "the published port's target"
        let ignore: String = "If the port is optional, list it in ready.ignore-ports."
        return switch reason {
        case .wrongAddress where isOnOneNetwork:
            "Make the server listen on 0.0.0.0:\(port.number). If it binds the address of its host name, as Next.js "
                + "does, set HOSTNAME=0.0.0.0 in its environment."
        case .loopbackOnly, .wrongAddress: "Make the server listen on 0.0.0.0:\(port.number)."
        case .wrongPort: "Set \(setting) to the server's port, or make it listen on 0.0.0.0:\(port.number). \(ignore)"
        default: "Unless the server is still starting, make it listen on 0.0.0.0:\(port.number). \(ignore)"
        }
    }
}

/// What the serving tasks of a service were seen to listen on.
package struct PortCensus {
    private(set) var tasks: Int = 0
    private var open: [TaskPort: Int] = [:]
    private var missing: [TaskPort: (count: Int, task: String, gap: PortGap)] = [:]
    /// Those among `missing` that serve one way in all the same.
    private var partial: [WayIn: [TaskPort: Int]] = [:]
    /// A sidecar, such as a tunnel or a proxy, reaches its partner on loopback.
    private(set) var hasSidecars: Bool = false

    package init(of service: ObjectID, in store: ObjectStore) {
        store.forEachTask(ofService: service) { task in
            var isDown: Bool = false
            store.nodes.visit(task.nodeID ?? "") { isDown = $0.isDown }
            guard task.isServing, !isDown else { return }
            tasks += 1
            if task.sidecars?.isEmpty == false { hasSidecars = true }
            for port in task.status.listeners?.ports ?? [] where port.state == .open {
                open[port.port, default: 0] += 1
            }
            for gap in PortGap.all(of: task) {
                var entry = missing[gap.port] ?? (count: 0, task: task.id, gap: gap)
                // The same example on every manager.
                if (gap.isOverdue ? 0 : 1, task.id) < (entry.gap.isOverdue ? 0 : 1, entry.task) {
                    (entry.task, entry.gap) = (task.id, gap)
                }
                entry.count += 1
                missing[gap.port] = entry
                for way in WayIn.served(on: gap.port, by: task) {
                    partial[way, default: [:]][gap.port, default: 0] += 1
                }
            }
        }
    }

    /// One for each port, the most serious first.
    var gaps: [PortGap] {
        func rank(_ gap: PortGap) -> (Int, Int, TaskPort) { (isHarmless(gap) ? 1 : 0, gap.isOverdue ? 0 : 1, gap.port) }
        return missing.values.map(\.gap).sorted { rank($0) < rank($1) }
    }

    var hasOpenPort: Bool { !open.isEmpty || !partial.isEmpty }

    /// Why the edge does not reach all of the tasks.
    package var edgeProblem: String? {
        gaps.first { $0.isRouted && $0.isOverdue && gap(on: $0.port, for: .routed) != nil }.map(describe)
    }

    /// A port on which other tasks listen is not optional.
    func isHarmless(_ gap: PortGap) -> Bool { gap.isOptional && open[gap.port] == nil }
    func gap(on port: TaskPort, for way: WayIn) -> PortGap? { closed(port, way) > 0 ? missing[port]?.gap : nil }
    func isClosedEverywhere(_ port: TaskPort, for way: WayIn) -> Bool { tasks > 0 && closed(port, way) == tasks }

    func isOpenEverywhere(_ port: TaskPort, for way: WayIn) -> Bool {
        (open[port] ?? 0) + (partial[way]?[port] ?? 0) == tasks
    }

    private func closed(_ port: TaskPort, _ way: WayIn) -> Int {
        (missing[port]?.count ?? 0) - (partial[way]?[port] ?? 0)
    }

    func describe(_ gap: PortGap) -> String {
        let count: Int = missing[gap.port]?.count ?? 0
        return (count == tasks ? "it " : "in \(count) of \(tasks) tasks, it ") + gap.problem
    }
}
