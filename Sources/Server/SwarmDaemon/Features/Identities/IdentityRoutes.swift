import APITypes
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// `/swarmd/identity`: the public keys, their rotation, and what each task holds.
struct IdentityRoutes: Sendable {
    /// It also has the node renew what is of another version.
    static let call = NodeCall<AnyManager, Question, [ObjectID: TaskIdentities.Report]>("nodes.identities")

    struct Question: Codable, Sendable {
        var version: String
    }

    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.GET, "/swarmd/identity", access: .viewer, stacks: .shared) { _ in
            guard let keys = try IdentityKeys.stored(in: await api.read()) else {
                throw SwarmError(.notFound, "the swarm has no identity keys yet: its first identity creates them")
            }
            return try .report(keys.trust(at: api.now()))
        }
        router.on(.GET, "/swarmd/identity/tasks", access: .viewer, stacks: .filtered) { request in
            try .report(await survey(api.read(), for: request.principal))
        }
        router.on(.POST, "/swarmd/identity", access: .admin) { request in
            let body: IdentitySettings = try await request.decode(IdentitySettings.self, ownFields: ["Issuer"])
            return try await change(as: request.principal, force: true) { keys in
                if let issuer = body.issuer { keys.issuer = issuer.isEmpty ? nil : issuer }
            }
        }
        router.on(.POST, "/swarmd/identity/rotate", access: .admin) { request in
            try await change(as: request.principal, force: request.flag("force")) { try $0.rotate(at: api.now()) }
        }
        router.on(.POST, "/swarmd/identity/revoke", access: .admin) { request in
            try await change(as: request.principal, force: request.flag("force")) { $0.retired = [] }
        }
    }

    /// Creates the keys if there are none. Without `force`, every task must have followed the last change.
    func change(
        as principal: Principal, force: Bool, _ edit: @Sendable (inout IdentityKeys) throws -> Void
    ) async throws -> Response {
        let store: ObjectStore = try await api.read()
        if !force, let behind = try await survey(store, for: principal).first(where: \.isBehind) {
            throw SwarmError(
                .conflict,
                "the keys stay as they are, because a task may lack the current ones (\(behind.summary)). See "
                    + "`swarmctl identity ls`, or risk its connections with --force")
        }
        let old: IdentityKeys? = try IdentityKeys.stored(in: store)
        var keys: IdentityKeys = try old ?? IdentityKeys(cluster: store.cluster?.id ?? "", at: api.now())
        try edit(&keys)
        if keys != old {
            var request: ResourceRequest = .create(try CustomResourceSpec(name: IdentityKeys.name, keys))
            if var stored = store.resource(ofKind: IdentityKeys.kind, named: IdentityKeys.name) {
                try stored.spec.setPayload(keys)
                request = .update(id: stored.id, version: stored.version.index, stored.spec)
            }
            _ = try await api.submit(.resource(request), as: principal)
            // A node that misses this asks by itself.
            _ = try? await survey(api.read(), for: principal)
        }
        return try .report(keys.trust(at: api.now()))
    }

    func survey(_ store: ObjectStore, for principal: Principal) async throws -> [TaskIdentityStatus] {
        let version: String = try IdentityKeys.stored(in: store)?.version(at: api.now()) ?? ""
        let visible: Visibility = Visibility(principal, store)
        let tasks: [SwarmTask] = store.tasks.sorted.filter {
            $0.options.containerIdentity && $0.status.state <= .running && visible.includes($0)
        }
        // Nothing is routed to a node that is down.
        let nodes: [ObjectID] = Set(tasks.compactMap(\.nodeID)).filter { !store.isNodeDown($0) }.sorted()
        let answers = await api.node.nodeCalls.callAll(
            Self.call, on: nodes, timeout: .seconds(3), totalTimeout: .seconds(10)
        ) { _ in Question(version: version) }
        return tasks.compactMap { task -> TaskIdentityStatus? in
            guard let node = task.nodeID, let answer = answers[node] else { return nil }
            var status: TaskIdentityStatus = TaskIdentityStatus(
                id: task.id, task: task.displayName, node: store.nodes[node]?.displayName ?? node)
            if let report = try? answer.get()[task.id] {
                (status.identity, status.expiresAt) = (report.lease?.uri, report.lease?.expiresAt)
                status.error = report.error
                status.state = report.error != nil ? .failing : report.lease?.version == version ? .current : .renewing
            } else if task.status.state < .starting {
                return nil
            } else if case .failure(let error) = answer {
                status.error = "its node does not answer" + (principal.stacks == nil ? ": \(error)" : "")
            }
            do throws(SwarmError) { _ = try IdentityRules(store).grant(forTask: task.id, on: node) } catch {
                (status.state, status.error) = (.refused, error.message)
            }
            return status
        }
    }
}
