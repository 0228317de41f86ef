import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Loads and saves the files of `persist.file` in the swarm's store. A worker calls a manager for that.
@NodeLoop
struct PersistedFileCalls {
    private static let call = NodeCall<StoredNode, Query, Response>("task.file")
    private static let timeout: Duration = .seconds(5)

    private struct Query: Codable, Sendable {
        var task: ObjectID
        /// The file to save; nil to load it.
        var file: PersistedFile?
    }

    private struct Response: Codable, Sendable {
        var file: PersistedFile?
    }

    let view: NodeView

    func load(forTask task: ObjectID) async throws(SwarmError) -> PersistedFile? {
        try await send(Query(task: task)).file
    }

    func save(_ file: PersistedFile, ofTask task: ObjectID) async throws(SwarmError) {
        _ = try await send(Query(task: task, file: file))
    }

    func add(to calls: ClusterCallServer) {
        calls.on(Self.call) { query, caller throws(SwarmError) in
            try await perform(query, for: caller.node.id, in: caller.store)
        }
    }

    /// Does nothing except on the leader.
    func keepFiles() async throws(SwarmError) {
        guard view.isLeader, !PersistedFileRules(view.store).upkeep.isEmpty else { return }
        // A file stays where it is if its step is refused, and must not hold up the others.
        for request in PersistedFileRules(try await view.read()).upkeep { try? await view.write(request) }
    }

    private func send(_ query: Query) async throws(SwarmError) -> Response {
        if view.isManager, let node = view.nodeID {
            return try await perform(query, for: node, in: view.read())
        }
        return try await view.managers.call(Self.call, query, timeout: Self.timeout)
    }

    private func perform(_ query: Query, for node: ObjectID, in store: ObjectStore) async throws(SwarmError) -> Response
    {
        let rules: PersistedFileRules = PersistedFileRules(store)
        guard let file = query.file else { return Response(file: try rules.file(forTask: query.task, on: node)) }
        switch try rules.change(saving: file, ofTask: query.task, on: node) {
        case .create(let spec): try await submit(.create(spec))
        case .update(let id, let version, let spec): try await submit(.update(id: id, version: version, spec))
        case nil: break
        }
        return Response()
    }

    private func submit(_ request: ResourceRequest) async throws(SwarmError) {
        try await view.write(.resource(request))
    }
}
