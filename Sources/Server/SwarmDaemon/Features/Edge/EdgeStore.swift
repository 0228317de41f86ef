import APITypes
import Edge
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Reads and writes the edge's part of the swarm's store. A worker reads it from a manager.
@NodeLoop
final class EdgeStore {
    private static let call = NodeCall<StoredNode, EdgeTable.Summary, EdgeTable.Difference>(
        "edge.table", isSlow: true, request: .json(maximumBytes: 4 << 20), response: .json)
    /// The longest wait for a change. Expiry and snapshots change the state without a commit.
    static let refreshInterval: Duration = .seconds(10)
    private static let maximumWrites: Int = 5

    /// Keeps the work off the node's loop.
    private actor Cache {
        private var state: EdgeState = EdgeState()
        private var last: (revision: Int, time: Instant)?

        func state(of store: ObjectStore, revision: Int, maximumAge: Duration, _ clock: any NodeClock) -> EdgeState {
            if let last, last.revision >= revision, clock.now() - last.time < maximumAge { return state }
            state.update(store, at: clock.timestamp())
            last = (revision, clock.now())
            return state
        }
    }

    /// Rises with each commit that can change the state.
    private(set) var revision: Int = 0
    /// The store's index that `revision` accounts for.
    private var index: UInt64 = 0
    private let cache: Cache = Cache()
    private let context: NodeContext
    private let view: NodeView

    init(_ context: NodeContext, _ view: NodeView) { (self.context, self.view) = (context, view) }

    var isEnabled: Bool { view.store.services.named(EdgeService.name).map { EdgeService.isEdge($0.spec) } == true }

    func note(_ commit: Commit) {
        let matters: Bool = commit.changes.contains { change in
            switch change.after ?? change.before {
            case .service:
                [change.before, change.after].contains { object in
                    if case .service(let service)? = object { RouteReview.dependsOn(service.spec) } else { false }
                }
            case .task(let task): task.serviceName == EdgeService.name
            case .resource(let resource): resource.spec.kind.hasPrefix(EdgeSettings.kind)
            default: false
            }
        }
        if matters || commit.previousIndex != index { revision += 1 }
        index = commit.index
    }

    /// As this manager has it now.
    func state() async -> EdgeState {
        // A snapshot has replaced the store.
        if index != view.store.index { (revision, index) = (revision + 1, view.store.index) }
        return await cache.state(of: view.store, revision: revision, maximumAge: Self.refreshInterval, context.clock)
    }

    /// As a quorum confirms it.
    func read() async throws(SwarmError) -> EdgeState {
        _ = try await view.read()
        return await state()
    }

    /// Call it before a service is removed.
    func saveIfEdge(_ id: ObjectID) async throws(SwarmError) {
        let objects: ObjectStore = view.store
        guard let service = objects.services[id], EdgeService.isEdge(service.spec), await state().serviceID == id
        else { return }
        try await put(CustomResourceSpec(name: DisabledEdge.name, DisabledEdge(service.spec, in: objects)))
    }

    func save(_ refusals: RouteRefusals) async throws(SwarmError) {
        guard refusals != RouteRefusals(storedIn: view.store) else { return }
        try await put(CustomResourceSpec(name: RouteRefusals.name, refusals))
    }

    private func put(_ spec: CustomResourceSpec) async throws(SwarmError) {
        let old: CustomResource? = view.store.resource(ofKind: spec.kind, named: spec.name)
        try await write(old.map { .update(id: $0.id, version: $0.version.index, spec) } ?? .create(spec))
    }

    private func write(_ request: ResourceRequest) async throws(SwarmError) {
        try await view.write(.resource(request))
    }

    // MARK: The nodes' tables

    func add(to calls: ClusterCallServer) {
        calls.on(Self.call) { summary, caller throws(SwarmError) in try await self.answer(summary, to: caller.node.id) }
    }

    /// Waits for a change, and may return none.
    func difference(from summary: EdgeTable.Summary) async throws(SwarmError) -> EdgeTable.Difference {
        guard view.isManager, let node = view.nodeID else {
            let timeout: Duration = Self.refreshInterval + .seconds(5)
            return try await view.managers.call(Self.call, summary, timeout: timeout)
        }
        _ = try await view.read()
        return try await answer(summary, to: node)
    }

    private func answer(_ summary: EdgeTable.Summary, to node: ObjectID) async throws(SwarmError)
        -> EdgeTable.Difference
    {
        let deadline: Instant = context.clock.now() + Self.refreshInterval
        while true {
            let seen: Int = revision
            let state: EdgeState = await state()
            guard state.nodes.contains(node) else {
                throw SwarmError(.failedPrecondition, "node \(node) has no task of the edge")
            }
            let difference: EdgeTable.Difference = await Self.difference(of: state.table, from: summary)
            let left: Duration = deadline - context.clock.now()
            guard difference.isEmpty, left > .zero,
                await view.wait(upTo: left, until: { self.revision != seen })
            else { return difference }
        }
    }

    @concurrent private static func difference(
        of table: EdgeTable, from summary: EdgeTable.Summary
    ) async -> EdgeTable.Difference { table.difference(from: summary) }

    // MARK: Certificates

    /// Changes, creates or, with nil, removes a host's record. `change` runs again after a concurrent write.
    ///
    /// The caller has checked the principal's rights. The leader would refuse one that is limited to stacks.
    func edit(
        _ host: String, as principal: Principal = .daemon, through api: NodeAPI? = nil,
        _ change: @Sendable (inout EdgeCertificate?) throws(SwarmError) -> Void
    ) async throws(SwarmError) {
        var author: Principal = principal
        author.stacks = nil
        for attempt in 1...Self.maximumWrites {
            guard let request = try Self.request(host, in: await view.read(), change) else { return }
            do throws(SwarmError) {
                guard let api else { return try await write(request) }
                _ = try await api.submit(.resource(request), as: author)
                return
            } catch {
                guard attempt < Self.maximumWrites, [.outdatedVersion, .conflict].contains(error.code) else {
                    throw error
                }
            }
        }
    }

    private static func request(
        _ host: String, in store: ObjectStore, _ change: (inout EdgeCertificate?) throws(SwarmError) -> Void
    ) throws(SwarmError) -> ResourceRequest? {
        // A resource's name is shorter than a host's can be, and has no `*`.
        let name: String =
            "\(host.drop { !$0.isLetter }.prefix(40))-\(SHA256.digest(of: Array(host.utf8)).suffix(20))"
            .trimmingPrefix("-").description
        let stored: CustomResource? = store.resource(ofKind: EdgeCertificate.kind, named: name)
        let old: EdgeCertificate? = try stored?.spec.payload(as: EdgeCertificate.self)
        var new: EdgeCertificate? = old
        try change(&new)
        guard new != old else { return nil }
        guard let new else { return stored.map { .remove(kind: EdgeCertificate.kind, id: $0.id) } }
        guard var stored else { return .create(try CustomResourceSpec(name: name, new)) }
        try stored.spec.setPayload(new)
        return .update(id: stored.id, version: stored.version.index, stored.spec)
    }
}
