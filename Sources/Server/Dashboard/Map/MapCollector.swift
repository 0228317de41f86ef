import Store
import SwarmCore

/// Asks the nodes for their connections when a client wants the map. Clients share one round of calls.
actor MapCollector {
    /// A younger map is served as it is.
    static let lifetime: Duration = .seconds(3)

    private let source: any DashboardSource
    private var map = ServiceMap()
    private var round: Task<Void, Never>?

    init(_ source: any DashboardSource) { self.source = source }

    func document(for stacks: VisibleStacks, in store: ObjectStore) async -> String {
        let now = source.now()
        if round == nil, map.time.map({ $0 <= now && now - $0 < Self.lifetime }) != true {
            round = Task.detached { await self.refresh(store) }
        }
        await round?.value
        return map.document(for: stacks, in: store).compact
    }

    private func refresh(_ store: ObjectStore) async {
        let answers = await source.traffic(of: store.nodesNotDown)
        map.record(answers, in: store, at: source.now())
        round = nil
    }
}
