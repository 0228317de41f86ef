import Diagnostics
import Store
import SwarmCore
import SwarmModel

/// One round of probes between nodes, as the manager runs it. ``PathProber`` is the nodes' side.
struct PathCheck {
    private static let callTimeout: Duration = .seconds(8)
    private static let phaseTimeout: Duration = .seconds(60)

    let calls: NodeCalls
    let store: ObjectStore
    /// A worker that is checked as if it had been promoted.
    var futureManager: ObjectID?

    func run(_ paths: [NodePath]) async -> [NodePath: Result<Observation, SwarmError>] {
        let token = UInt64.random(in: .min ... .max)
        let listening = await call(PathProber.listen, on: Array(Set(paths.map(\.target)))) { _ in token }
        var probes: [ObjectID: PathProber.Probe] = [:]
        for path in paths {
            guard case .success(let target) = listening[path.target] else { continue }
            let first = PathProber.Probe(token: token, sender: UInt32(probes.count), targets: [])
            probes[path.source, default: first].targets.append(target)
        }
        let results = await call(PathProber.probe, on: Array(probes.keys)) { [probes] in
            probes[$0] ?? PathProber.Probe(token: token, sender: 0, targets: [])
        }
        let receivers = listening.filter { (try? $0.value.get())?.tunnel != nil }.map(\.key)
        let frames = await call(PathProber.collect, on: receivers) { _ in token }

        var observations: [NodePath: Result<Observation, SwarmError>] = [:]
        for path in paths {
            do throws(SwarmError) {
                guard let target = try listening[path.target]?.get(), var node = store.nodes[path.target],
                    let result = try results[path.source]?.get()[path.target], let sender = probes[path.source]?.sender
                else { throw SwarmError(.notFound, "the node sent no result") }
                if node.id == futureManager { node.spec.role = "manager" }
                let largest = try frames[path.target]?.get()[sender]
                observations[path] = .success(result.observation(to: target, node, largestFrame: largest))
            } catch { observations[path] = .failure(error) }
        }
        return observations
    }

    private func call<Request, Response>(
        _ call: NodeCall<AnyManager, Request, Response>, on nodes: [ObjectID],
        _ request: @escaping @Sendable (ObjectID) -> Request
    ) async -> [ObjectID: Result<Response, SwarmError>] {
        await calls.callAll(
            call, on: nodes, timeout: Self.callTimeout, totalTimeout: Self.phaseTimeout, request: request)
    }
}
