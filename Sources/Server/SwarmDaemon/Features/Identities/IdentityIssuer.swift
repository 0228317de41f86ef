import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Has a manager sign for a node's tasks. Their private keys never leave the node.
struct IdentityIssuer: Sendable {
    static let maximumTasks: Int = 32
    private static let call = NodeCall<StoredNode, Query, Answer>(
        "identity.issue", request: .json(maximumBytes: 64 << 10), response: .json)
    private static let timeout: Duration = .seconds(5)

    struct Query: Codable, Sendable {
        /// By task. Without any, the node only asks for the version.
        var publicKeys: [ObjectID: [UInt8]]
    }

    struct Answer: Codable, Sendable {
        var version: String
        var bundle: String
        var signed: [ObjectID: IdentitySigner.Signed] = [:]
        var refusals: [ObjectID: String] = [:]
    }

    let view: NodeView
    let clock: any NodeClock

    @NodeLoop func add(to calls: ClusterCallServer) {
        calls.on(Self.call) { query, caller throws(SwarmError) in
            try await answer(query, from: caller.node.id, in: caller.store)
        }
    }

    @NodeLoop func ask(_ query: Query) async throws(SwarmError) -> Answer {
        if view.isManager, let node = view.nodeID { return try await answer(query, from: node, in: view.read()) }
        return try await view.managers.call(Self.call, query, timeout: Self.timeout)
    }

    @concurrent private func answer(
        _ query: Query, from node: ObjectID, in store: ObjectStore
    ) async throws(SwarmError) -> Answer {
        guard query.publicKeys.count <= Self.maximumTasks else {
            throw SwarmError(.invalidArgument, "one call may ask for at most \(Self.maximumTasks) identities")
        }
        let (rules, now): (IdentityRules, Timestamp) = (IdentityRules(store), clock.timestamp())
        var keys: IdentityKeys? = try IdentityKeys.stored(in: store)
        var answer: Answer = Answer(version: "", bundle: "")
        for (task, publicKey) in query.publicKeys {
            let grant: IdentityRules.Grant
            do throws(SwarmError) { grant = try rules.grant(forTask: task, on: node) } catch {
                answer.refusals[task] = error.message
                continue
            }
            let known: IdentityKeys = if let keys { keys } else { try await createKeys(in: store) }
            answer.signed[task] = try IdentitySigner(keys: known, now: now).sign(grant, publicKey: publicKey)
            keys = known
        }
        answer.version = keys?.version(at: now) ?? ""
        if let keys, !answer.signed.isEmpty { answer.bundle = keys.bundle(at: now) }
        return answer
    }

    private func createKeys(in store: ObjectStore) async throws(SwarmError) -> IdentityKeys {
        let keys: IdentityKeys = try IdentityKeys(cluster: store.cluster?.id ?? "", at: clock.timestamp())
        do throws(SwarmError) {
            try await view.write(.resource(.create(CustomResourceSpec(name: IdentityKeys.name, keys))))
            return keys
        } catch {
            // Another node's first task came first.
            guard error.code == .conflict, let other = try IdentityKeys.stored(in: await view.read()) else {
                throw error
            }
            return other
        }
    }
}
