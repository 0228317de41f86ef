import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl stack rm`.
extension StackVerbs {
    static let remove = Command(
        "rm", "Remove one or more stacks", usage: "[OPTIONS] STACK [STACK...]", arguments: .atLeast(1),
        flags: [
            Flag("detach", short: "d", .bool, "Do not wait for the tasks to stop", default: "true"),
            Flag("wait", .bool, "Remove services in reverse dependency order and wait for them to stop"),
            StackDeployment.timeoutFlag,
        ]
    ) { invocation in
        let wait = try StackDeployment.makeWait(invocation)
        var complaints: [String] = []
        for stack in invocation.arguments {
            let removal = StackRemoval(stack: stack, wait: wait)
            do {
                complaints += try await removal.run()
            } catch let error as SwarmError {
                complaints.append("stack \(stack): \(error.description)")
            }
        }
        guard complaints.isEmpty else { throw CommandFailure(complaints.joined(separator: "\n")) }
    }.aliased("remove", "down")
}

/// One stack's removal: services, those that others depend on last; then what only services use.
private struct StackRemoval {
    let stack: String
    let wait: Wait
    private var client: EngineClient { wait.invocation.client }
    private var console: Console { wait.invocation.console }

    /// - Returns: what could not be removed, in words.
    func run() async throws -> [String] {
        let snapshot = try await StackSnapshot.read(stack, client, withOneOffs: true)
        let state = snapshot.state
        func isOurs(_ labels: [String: String]?) -> Bool { labels?[StackLabel.namespace] == stack }
        let secrets = state.secrets.filter { isOurs($0.spec.labels) }
        let configs = state.configs.filter { isOurs($0.spec.labels) }
        let networks = state.networks.filter { isOurs($0.spec.labels) }
        guard !(state.services.isEmpty && secrets.isEmpty && configs.isEmpty && networks.isEmpty) else {
            console.complain("Nothing found in stack: \(stack)")
            return []
        }
        var complaints: [String] = []
        let ids = Dictionary(state.services.map { ($0.spec.name, $0.id) }) { first, _ in first }
        let rounds = StackRemovalOrder.rounds(ids.keys.sorted(), snapshot.revisions.last?.revision)
        for round in rounds {
            complaints += try await remove(round.map { (name: $0, id: ids[$0] ?? $0) })
            guard StackDeployment.asksToWait(wait.invocation) else { continue }
            let unstopped: [String] = try await untilEnded(Set(round.compactMap { ids[$0] }))
            for line in unstopped where !complaints.contains(line) { complaints.append(line) }
        }
        let kept = snapshot.revisions.last.map { StackSecrets.irreplaceable(in: $0.revision) } ?? []
        for secret in secrets.sorted(by: { $0.spec.name < $1.spec.name }) {
            guard !kept.contains(secret.spec.name) else {
                console.print("Keeping secret \(secret.spec.name) for the stack's data; 'secret rm' removes it")
                continue
            }
            let isSource = secret.spec.labels?[StackLabel.source] != nil
            complaints += await remove("secret", secret.id, secret.spec.name, quietly: isSource)
        }
        for config in configs.sorted(by: { $0.spec.name < $1.spec.name }) {
            let isRevision = config.spec.labels?[StackLabel.revision] != nil
            complaints += await remove("config", config.id, config.spec.name, quietly: isRevision)
        }
        for network in networks.sorted(by: { $0.spec.name < $1.spec.name }) {
            complaints += await remove("network", network.id, network.spec.name)
        }
        return complaints
    }

    /// Removes services, several at a time.
    private func remove(_ services: [(name: String, id: ObjectID)]) async throws -> [String] {
        for service in services { console.print("Removing service \(service.name)") }
        console.flush()
        return try await services.concurrentMap { [client] in await Self.remove("service", $0.id, $0.name, client) }
            .flatMap(\.self)
    }

    private func remove(_ kind: String, _ id: String, _ name: String, quietly: Bool = false) async -> [String] {
        if !quietly {
            console.print("Removing \(kind) \(name)")
            console.flush()
        }
        return await Self.remove(kind, id, name, client)
    }

    private static func remove(_ kind: String, _ id: String, _ name: String, _ client: EngineClient) async -> [String] {
        do {
            try await client.remove(kind, id)
            return []
        } catch {
            // Somebody else has removed it, which is what was asked for.
            return error.code == .notFound ? [] : ["Failed to remove \(kind) \(name): \(error.description)"]
        }
    }

    /// - Returns: the tasks that cannot be seen to stop because their node is down, in words.
    private func untilEnded(_ services: Set<ObjectID>) async throws -> [String] {
        var stranded: [String] = []
        try await wait.until {
            let left = try await StackObservation.live(stack, client).filter { services.contains($0.serviceID ?? "") }
            guard !left.isEmpty else { return nil }
            let hosts: [Node] = try await client.nodes().filter { node in left.contains { $0.nodeID == node.id } }
            guard !hosts.isEmpty, hosts.allSatisfy({ $0.status.state == "down" }) else {
                // A task that stops needs no judging, only its explanation at the timeout.
                return Wait.Pending(subjects: wait.isOverdue ? left.map { .task($0) } : []) { [stack] in
                    "stack \(stack): \($0) and \(left.count) tasks have not stopped; repeat the command to continue"
                }
            }
            stranded = hosts.map {
                "stack \(stack): node \($0.displayName.printable) is down; its tasks stop when it returns"
            }
            return nil
        }
        return stranded
    }
}
