import SwarmClient
import SwarmCore
package import SwarmModel

/// A task whose container runs, as `SERVICE[.SLOT]` names it.
package struct RunningTask: Sendable, Equatable {
    /// `web.1`, or the service and the node's ID for a global service.
    package var name: String
    package var taskID: String
    package var containerID: String
    package var hostname: String

    package init(name: String, taskID: String, containerID: String, hostname: String) {
        (self.name, self.taskID, self.containerID, self.hostname) = (name, taskID, containerID, hostname)
    }
}

/// Finds the tasks that `SERVICE[.SLOT]` names. A node's name or ID, or a task's ID, may stand for the slot.
package struct ServiceTasks: Sendable {
    private let service: String
    private let slot: String?

    package init(_ argument: String) {
        // A service's name has no dot, but a host name may.
        let dot = argument.firstIndex(of: ".")
        service = String(argument[..<(dot ?? argument.endIndex)])
        slot = dot.map { String(argument[$0...].dropFirst()) }
    }

    /// The matching tasks, best first.
    func all(_ client: EngineClient) async throws -> [RunningTask] {
        guard !service.isEmpty else { throw CommandFailure("the service's name is missing: write SERVICE[.SLOT]") }
        let found = try await client.service(service)
        let tasks = try await client.tasks(filters: [(key: "service", value: found.id)])
        return select(from: tasks, of: found.spec.name, nodes: try await client.nodes())
    }

    func best(_ client: EngineClient) async throws -> RunningTask {
        guard let task = try await all(client).first else { throw noTask }
        return task
    }

    var noTask: CommandFailure {
        let which = slot.map { " with the slot, node or ID \($0.debugDescription)" } ?? ""
        return CommandFailure("service \(service) has no running task\(which): see 'swarmctl service ps \(service)'")
    }

    /// Tasks that are meant to run come before those that stop, and healthy ones before those that start.
    package func select(from tasks: [SwarmTask], of serviceName: String, nodes: [Node]) -> [RunningTask] {
        let hosts = Dictionary(nodes.map { ($0.id, $0) }) { first, _ in first }
        var ranked: [(rank: [Int], task: RunningTask)] = []
        for task in tasks where task.status.state == .running || task.status.state == .starting {
            guard let container = task.status.startedContainer?.containerID, !container.isEmpty else { continue }
            let nodeID = task.nodeID ?? ""
            let (isDown, isStopping) = (hosts[nodeID]?.status.state == "down", task.desiredState != .running)
            // A lost node's tasks keep the last state that it reported.
            if isDown && isStopping { continue }
            let hostname = hosts[nodeID]?.description.hostname ?? nodeID
            let number = task.slot ?? 0
            let place = number > 0 || task.jobIteration != nil && task.slot != nil ? String(number) : nodeID
            let names = [place, "\(place).\(task.id)", nodeID, task.id, String(task.id.prefix(12))]
            // A number is a slot, even if a node has that name.
            if let slot, !names.contains(slot), slot != hostname || Int(slot) != nil { continue }
            let running = RunningTask(
                name: "\(serviceName).\(place)", taskID: task.id, containerID: container, hostname: hostname)
            let isStarting = task.status.state == .starting
            ranked.append(([isDown ? 1 : 0, isStopping ? 1 : 0, isStarting ? 1 : 0, number], running))
        }
        ranked.sort { left, right in
            if left.rank != right.rank { return left.rank.lexicographicallyPrecedes(right.rank) }
            return (left.task.hostname, left.task.taskID) < (right.task.hostname, right.task.taskID)
        }
        return ranked.map(\.task)
    }
}
