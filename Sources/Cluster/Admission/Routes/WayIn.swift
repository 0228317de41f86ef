import SwarmCore
package import SwarmModel

/// How clients get to a port of a task. Each way arrives at another of the task's addresses.
package enum WayIn: Sendable, Hashable, CaseIterable {
    case published, routed

    /// Nil if this way does not lead to the port, or not over a network of the task.
    package func address(for port: TaskPort, of task: SwarmTask) -> String? {
        func address(where matches: (NetworkSpec) -> Bool) -> String? {
            task.networksAttachments?.first { matches($0.network.spec) }?.addresses?.first?.address.description
        }
        switch self {
        case .published:
            let ports: [PortConfig] = task.endpoint?.spec.ports ?? []
            guard ports.contains(where: { !$0.isHostMode && TaskPort(targetOf: $0) == port }) else { return nil }
            return address { $0.ingress == true }
        case .routed:
            guard task.edgePorts?.contains(port) == true else { return nil }
            let network: String = RouteLabels(task.serviceLabels)?.network ?? "edge"
            return address { $0.name == network }
        }
    }

    /// The ways on which the task was seen to listen. A socket that is bound to one address may serve one of the two.
    package static func served(on port: TaskPort, by task: SwarmTask) -> Set<WayIn> {
        guard let seen = task.status.listeners?.ports.first(where: { $0.port == port }) else { return [] }
        guard seen.state == .otherAddress, let bound = seen.address else {
            return seen.state == .open ? Set(allCases) : []
        }
        return Set(allCases.filter { $0.address(for: port, of: task) == bound })
    }
}
