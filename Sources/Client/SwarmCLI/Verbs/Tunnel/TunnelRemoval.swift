import HostSystem
import SwarmClient
import SwarmCore
package import SwarmModel

/// `swarmctl tunnel rm` for one tunnel. It succeeds only if no task can serve the machine any more.
package struct TunnelRemoval {
    private static let patienceSeconds: Int = 20

    let name: String
    let client: EngineClient

    /// Whether the task may still serve. The swarm gives up a lost node's tasks, which stops nothing there.
    package static func mayServe(_ task: SwarmTask?, on node: Node?) -> Bool {
        guard let task else { return node?.status.state != "ready" }
        guard task.nodeID != nil, task.status.state >= .assigned else { return false }
        return task.status.state == .orphaned ? node?.status.state != "ready" : !task.status.state.isTerminal
    }

    func run() async throws {
        let service: Service? = try await TunnelVerbs.tunnels(client).first { $0.spec.name == name }
        let key: Secret? = try await TunnelVerbs.secret(of: name, client)
        let before: [SwarmTask] = try await holders(service, key)
        guard service != nil || key != nil || !before.isEmpty else { throw CommandFailure("no such tunnel: \(name)") }
        // A service's tasks stop only some time after its removal.
        var closed: Set<ObjectID> = []
        for task in before where task.status.state == .running {
            let container: String? = task.status.startedContainer?.containerID
            if await TunnelVerbs.ask("close", in: container, client) == "closed" { closed.insert(task.id) }
        }
        if let service { try await client.removeService(service.id) }
        // Without the key, no rollback or revision of any service brings the tunnel back.
        if let key { try await remove(key) }
        let known: Set<ObjectID> = Set(before.map(\.id))
        let later: [SwarmTask] = try await holders(service, key).filter { !known.contains($0.id) }
        try await awaitEnd(of: (before + later).filter { !closed.contains($0.id) })
    }

    /// Also the tasks of earlier versions, of a removed service, and of other services that have the key.
    private func holders(_ service: Service?, _ key: Secret?) async throws -> [SwarmTask] {
        let (tasks, nodes): ([SwarmTask], [Node]) = (try await client.tasks(), try await client.nodes())
        // An ordinary secret may have a key's name.
        let ordinary: Set<ObjectID> = Set(try await client.secrets().map(\.id).filter { $0 != key?.id })
        return tasks.filter { task in
            let hasKey: Bool = (task.spec.containerSpec?.secrets ?? []).contains {
                $0.secretID == key?.id
                    || $0.secretName == TunnelPlan.secretName(name) && !ordinary.contains($0.secretID)
            }
            return (hasKey || service != nil && task.serviceID == service?.id)
                && Self.mayServe(task, on: nodes.first { $0.id == task.nodeID })
        }
    }

    private func remove(_ key: Secret) async throws {
        do { try await client.remove("secret", key.id) } catch {
            throw CommandFailure(
                "\(name) may keep its access, because its key is left: \(error.message). Remove any service that has "
                    + "the key, and run `swarmctl tunnel rm \(name)` again")
        }
    }

    private func awaitEnd(of tasks: [SwarmTask]) async throws {
        var (open, nodes): ([SwarmTask], [Node]) = (tasks, [])
        for _ in 0..<Self.patienceSeconds * 2 where !open.isEmpty && !Interrupt.happened {
            try await Task.sleep(for: .milliseconds(500))
            let present: [SwarmTask] = try await client.tasks()
            nodes = try await client.nodes()
            open.removeAll { task in
                !Self.mayServe(present.first { $0.id == task.id }, on: nodes.first { $0.id == task.nodeID })
            }
            // Waiting does not help with nodes that are down.
            if open.allSatisfy({ task in nodes.first { $0.id == task.nodeID }?.status.state != "ready" }) { break }
        }
        guard !open.isEmpty else { return }
        let hosts: [String] = Set(open.compactMap(\.nodeID)).map { id in
            nodes.first { $0.id == id }?.description.hostname ?? id
        }
        throw CommandFailure(
            "\(name) may keep its access: its service and key are removed, but "
                + "\(hosts.sorted().joined(separator: ", ")) did not confirm the cut. Bring that node back, switch it "
                + "off, or block the tunnel's UDP port before it. `swarmctl tunnel rm \(name)` checks again")
    }
}
