import Diagnostics
import HostSystem
import SwarmCore
import SwarmModel

/// Finds the paths on which no overlay packet arrives, as the manager runs it. ``PathProber`` is the nodes' side.
///
/// An open path costs one round. A path counts as blocked only if both nodes take part in every round, and no frame
/// arrives in any. One with a silent or older node is unknown.
final class TunnelCheck: Sendable {
    private static let callTimeout: Duration = .seconds(3)
    /// No round starts later.
    private static let timeLimit: Duration = .seconds(15)
    /// How long the frames of each round have to arrive.
    private static let waits: [Duration] = [.zero, .milliseconds(250), .milliseconds(500), .milliseconds(750)]
    /// WireGuard repeats a lost handshake after 5 s.
    private static let handshakeWaits: [Duration] = [.seconds(2), .seconds(3), .seconds(1)]

    private let calls: NodeCalls
    private let clock: any NodeClock
    /// A node keeps 16 receivers.
    private let runs = AsyncPool(
        PoolLimits("checks of paths on this manager", places: 12, share: 7, reserved: 2, adminShare: 12, hold: nil))

    init(_ calls: NodeCalls, _ clock: any NodeClock) { (self.calls, self.clock) = (calls, clock) }

    /// `probes` are the paths by the network that carries their frames.
    /// - Throws: if too many checks run.
    func blockedPaths(
        among probes: [ObjectID: Set<NodePath>], for owner: PoolOwner
    ) async throws(SwarmError) -> [BlockedPath] {
        guard !probes.isEmpty else { return [] }
        let place: AsyncPool.Place = try runs.take(for: owner)
        defer { place.release() }
        return await withTaskGroup(of: [BlockedPath].self) { group in
            for (network, paths) in probes { group.addTask { await self.check(Array(paths), on: network) } }
            var all: [BlockedPath] = []
            for await blocked in group { all += blocked }
            return all
        }
    }

    private func check(_ paths: [NodePath], on network: ObjectID) async -> [BlockedPath] {
        let deadline: Instant = clock.now() + Self.timeLimit
        var (pending, lost): ([NodePath], [BlockedPath]) = (paths, [])
        for (index, wait) in (Self.waits + Self.handshakeWaits).enumerated() where !pending.isEmpty {
            if index >= Self.waits.count, lost.allSatisfy({ $0.tunnel.wireGuardPort == nil }) { break }
            guard clock.now() < deadline, !Task.isCancelled else { return [] }
            lost = await round(pending, on: network, wait: wait)
            pending = lost.map(\.path)
        }
        return lost
    }

    private func round(_ paths: [NodePath], on network: ObjectID, wait: Duration) async -> [BlockedPath] {
        let round = PathProber.Round(token: UInt64.random(in: .min ... .max), network: network)
        let nodes: [ObjectID] = Array(Set(paths.flatMap { [$0.source, $0.target] }))
        let tunnels: [ObjectID: ProbeAddresses.Tunnel] = await call(PathProber.listenOn, on: nodes) { _ in round }
        var requests: [ObjectID: PathProber.Frames] = [:]
        for path in paths {
            guard tunnels[path.source] != nil, let tunnel = tunnels[path.target] else { continue }
            let first = PathProber.Frames(round: round, sender: UInt32(requests.count), targets: [])
            requests[path.source, default: first].targets.append(tunnel)
        }
        let sent: [ObjectID: Bool] = await call(PathProber.send, on: Array(requests.keys)) { [requests] in
            requests[$0] ?? PathProber.Frames(round: round, sender: 0, targets: [])
        }
        if wait > .zero, await !clock.sleep(for: wait) { return [] }
        let arrived: [ObjectID: [UInt32: Int]] = await call(PathProber.collect, on: Array(tunnels.keys)) { _ in
            round.token
        }
        return paths.compactMap { path -> BlockedPath? in
            guard sent[path.source] == true, let sender = requests[path.source]?.sender,
                let source = tunnels[path.source], let tunnel = tunnels[path.target],
                let frames = arrived[path.target], frames[sender] == nil
            else { return nil }
            return BlockedPath(path, to: tunnel.reached(from: source.address))
        }
    }

    /// Leaves out the nodes on which the call failed.
    private func call<Request, Response>(
        _ call: NodeCall<AnyManager, Request, Response>, on nodes: [ObjectID],
        _ request: @escaping @Sendable (ObjectID) -> Request
    ) async -> [ObjectID: Response] {
        await calls.callAll(
            call, on: nodes, timeout: Self.callTimeout, totalTimeout: Self.callTimeout, request: request
        ).compactMapValues { try? $0.get() }
    }
}
