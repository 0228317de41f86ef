package import EngineHTTP
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
package import SwarmNode

/// A task's container on another node.
package struct RemoteContainer: Sendable, Equatable {
    package var nodeID: String
    package var hostname: String
    package var isNodeDown: Bool
    /// The request's path for that node, where a short name might match another container.
    package var segments: [String]
}

/// Finds the node of the container or exec that a request names, if it is not this one. Only a manager knows.
package struct RemoteContainerLookup: Sendable {
    /// `docker inspect db` tries containers first, and in a large swarm some container's ID starts with `db`.
    static let shortestPrefix = 5

    private static let routes: Set<String> = [
        "GET /containers/{id}/json", "GET /containers/{id}/logs", "GET /containers/{id}/stats",
        "GET /containers/{id}/top", "GET /containers/{id}/changes", "GET /containers/{id}/export",
        "HEAD /containers/{id}/archive", "GET /containers/{id}/archive", "PUT /containers/{id}/archive",
        "POST /containers/{id}/exec", "POST /exec/{id}/start", "POST /exec/{id}/resize", "GET /exec/{id}/json",
        "GET /swarmd/exec/{id}/ws", "GET /swarmd/containers/{id}/port-forward",
        "POST /swarmd/containers/{id}/port-forward", "POST /swarmd/containers/{id}/run",
        "POST /swarmd/containers/{id}/resize",
    ]

    private let node: any ControlPlane

    package init(_ node: any ControlPlane) { self.node = node }

    /// Whether a manager passes the route's requests to other nodes.
    package static func isForwarded(_ route: Router.Declaration) -> Bool {
        routes.contains(route.method.rawValue + " " + route.pattern)
    }

    /// Returns nil if this node's handler should answer: for a local container, and for one that the caller cannot see.
    package func find(_ request: Request) async -> RemoteContainer? {
        var segments = request.segments
        let position = segments.first == "swarmd" ? 2 : 1
        let (argument, isExec) = (request.capture("id"), segments[position - 1] == "exec")
        guard await !isLocal(argument, isExec: isExec, request.principal) else { return nil }
        let store = await node.snapshot()
        // The end of an exec's ID is the start of its container's.
        let name = isExec ? String(argument.dropFirst(48)) : argument
        guard let task = Self.task(ofContainer: name, Visibility(request.principal, store)),
            let id = task.status.containerStatus?.containerID, let host = task.nodeID.flatMap({ store.nodes[$0] }),
            await host.id != node.localState().nodeID
        else { return nil }
        let labels = task.serviceID.flatMap { store.services[$0]?.spec.labels } ?? task.serviceLabels ?? [:]
        let image = task.spec.containerSpec?.image ?? ""
        RequestNotes.note("container", name: task.containerName, id: id, labels: labels, image: image)
        if !isExec { segments[position] = id }
        return RemoteContainer(
            nodeID: host.id, hostname: host.description.hostname ?? host.id, isNodeDown: host.status.state == "down",
            segments: segments)
    }

    private func isLocal(_ argument: String, isExec: Bool, _ principal: Principal) async -> Bool {
        if isExec { return (try? await node.runtime.inspectExec(argument)) != nil }
        if (try? await node.runtime.inspect(argument)) != nil { return true }
        let name = Self.bare(argument)
        let containers = (try? await LocalVisibility(principal, node).containers()) ?? []
        return containers.contains { $0.name == name || $0.id.hasPrefix(name) }
    }

    /// Finds a task by its container's name, ID or unique ID prefix.
    private static func task(ofContainer argument: String, _ visible: Visibility) -> SwarmTask? {
        let name = bare(argument)
        func isCandidate(_ task: SwarmTask) -> Bool { !task.isAttachment && visible.includes(task) }
        // A container's name ends with its task's ID.
        if let dot = name.lastIndex(of: ".") {
            let task = visible.store.tasks[String(name[dot...].dropFirst())]
            return task.flatMap { $0.containerName == name && isCandidate($0) ? $0 : nil }
        }
        guard name.utf8.count >= shortestPrefix else { return nil }
        var matches: [SwarmTask] = []
        visible.store.tasks.forEach { task in
            let id = task.status.containerStatus?.containerID ?? ""
            if id.utf8.starts(with: name.utf8), isCandidate(task) { matches.append(task) }
        }
        return matches.count == 1 ? matches.first : nil
    }

    private static func bare(_ argument: String) -> String {
        argument.hasPrefix("/") ? String(argument.dropFirst()) : argument
    }
}
