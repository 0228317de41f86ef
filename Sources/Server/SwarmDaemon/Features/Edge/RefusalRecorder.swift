import Edge
import SwarmCore
import SwarmModel
import SwarmNode

/// Asks a Traefik which routes it refuses. The leader stores the answer after each change of the routes.
@NodeLoop
final class RefusalRecorder {
    private static let interval: Duration = .seconds(2)
    /// A Traefik that is late in loading a change gets a second look.
    private static let answersPerChange: Int = 2

    private let node: NodeParts
    private let store: EdgeStore
    private var recorded: Int?
    private var isBusy: Bool = false

    init(_ node: NodeParts, _ store: EdgeStore) { (self.node, self.store) = (node, store) }

    /// By the routes' keys; nil without an answer. Every Traefik has the same labels, so one answer is enough.
    func problems(on nodes: [ObjectID]) async -> [String: String]? {
        let own: ObjectID? = node.view.nodeID
        for id in (nodes.filter { $0 == own } + nodes.filter { $0 != own }).prefix(2) {
            let result = await node.nodeCalls.call(EdgeAgent.problemsCall, on: id, (), timeout: .seconds(4))
            if case .success(let problems) = result { return problems }
        }
        return nil
    }

    func check() {
        guard !isBusy, recorded != store.revision, node.view.isLeader, store.isEnabled else {
            return
        }
        isBusy = true
        Task { [revision = store.revision] in
            defer { isBusy = false }
            for _ in 0..<Self.answersPerChange {
                let state: EdgeState = await store.state()
                await node.context.clock.sleep(for: Self.interval)
                guard let problems = await problems(on: state.servingNodes), store.revision == revision,
                    (try? await store.save(RouteRefusals(state.byService(problems), in: node.view.store))) != nil
                else { return }
            }
            recorded = revision
        }
    }
}
