import Logging
import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The leader's side of the exchange of WireGuard keys. It also starts rotations.
///
/// Nodes with encrypted networks keep one call open, which is answered when the ``KeyDirectory`` changes.
@NodeLoop
final class OverlayKeyServer {
    nonisolated static let call = NodeCall<AnyNode, KeyRequest, KeyUpdate>("encryption.keys")
    /// A call is answered after this long, even without news.
    nonisolated static let pollTime: Duration = .seconds(10)
    /// All nodes that are up report to a new leader within this time.
    private static let settleTime: Duration = .seconds(5)
    private static let checkInterval: Duration = .seconds(1)
    private static let notLeader = SwarmError(.unavailable, "this node is not the swarm's leader; try again")

    private struct Leadership: Equatable {
        var session: Int
        var term: UInt64
    }

    private struct Waiter {
        var continuation: CheckedContinuation<Void, Never>
        var cancelTimeout: CancelTimer
    }

    private let context: NodeContext
    private let driver: NodeDriver
    private var leadership: Leadership?
    private var directory = KeyDirectory(id: 0, at: .zero)
    private var settledAt = Instant.zero
    private var nextCheck = Instant.zero
    private var postponedGeneration: UInt64?
    /// At most one for each node.
    private var waiters: [ObjectID: Waiter] = [:]

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    // MARK: The nodes' calls

    /// `node` is the name in the caller's certificate, so a node reports only its own keys.
    func exchange(_ request: KeyRequest, from node: ObjectID) async throws(SwarmError) -> KeyUpdate {
        let store = try leaderStore(for: node)
        let before = directory.cursor
        try directory.record(request.report, of: node, at: context.clock.timestamp(), isUp: store.isNodeUp)
        checkPeriodically(store)
        if directory.cursor == before { release(node) } else { releaseAll() }
        if request.cursor == directory.cursor {
            await withCheckedContinuation { continuation in
                let cancel = context.clock.schedule(after: Self.pollTime) { self.release(node) }
                waiters[node] = Waiter(continuation: continuation, cancelTimeout: cancel)
            }
            _ = try leaderStore(for: node)
        }
        return directory.update(for: node, since: request.cursor)
    }

    private func release(_ node: ObjectID) {
        guard let waiter = waiters.removeValue(forKey: node) else { return }
        waiter.cancelTimeout()
        waiter.continuation.resume()
    }

    private func releaseAll() { for node in Array(waiters.keys) { release(node) } }

    private func leaderStore(for node: ObjectID) throws(SwarmError) -> ObjectStore {
        let store = try leaderStore()
        guard store.nodes.contains(node) else {
            throw SwarmError(.permissionDenied, "node \(node) is not a member of the swarm")
        }
        return store
    }

    /// Starts an empty directory with each leadership.
    private func leaderStore() throws(SwarmError) -> ObjectStore {
        guard let machine = driver.machine, machine.isLeader else { throw Self.notLeader }
        let current = Leadership(session: driver.generation, term: UInt64(machine.term))
        if leadership != current {
            leadership = current
            directory = KeyDirectory(id: .random(in: 1 ... .max), at: context.clock.timestamp())
            settledAt = context.clock.now() + Self.settleTime
        }
        return machine.store
    }

    /// What the nodes that are up have reported in this leadership.
    var currentReports: [String: KeyReport] {
        guard let store = try? leaderStore() else { return [:] }
        return directory.reports.filter { store.isNodeUp($0.key) }
    }

    // MARK: Rotation

    private func checkPeriodically(_ store: ObjectStore) {
        let (now, time) = (context.clock.now(), context.clock.timestamp())
        guard now >= nextCheck, now >= settledAt else { return }
        nextCheck = now + Self.checkInterval
        directory.keepOnly(where: store.nodes.contains)
        guard directory.isRotationDue(every: context.configuration.wireGuard.keyInterval, at: time) else { return }
        do throws(SwarmError) { try rotate(store, force: false) } catch {
            guard postponedGeneration != directory.generation.number else { return }
            postponedGeneration = directory.generation.number
            context.logger.warning("the scheduled key rotation is postponed", metadata: ["error": "\(error)"])
        }
    }

    private func rotate(_ store: ObjectStore, force: Bool) throws(SwarmError) {
        let unfinished = directory.unfinishedNodes(isUp: store.isNodeUp)
        let absent: [String] = directory.absentNodes(isUp: store.isNodeUp, isMember: store.nodes.contains)
        guard force || absent.isEmpty else {
            throw SwarmError(
                .conflict,
                "cannot rotate the WireGuard keys: the previous rotation has not finished on "
                    + "\(absent.prefix(5).map(store.hostname).joined(separator: ", ")), whose daemon is down, and "
                    + "another one would cut off the tasks there. Start or remove the node, or rotate with --force")
        }
        guard force || unfinished.isEmpty else {
            let names = unfinished.prefix(5).map(store.hostname).joined(separator: ", ")
            throw SwarmError(
                .conflict,
                "cannot rotate the WireGuard keys: the previous rotation has not finished on \(names)"
                    + "\(unfinished.count > 5 ? " and others" : ""), and another one would interrupt traffic there. "
                    + "Run `swarmctl doctor --cluster` to find the cause, or rotate with --force")
        }
        directory.rotate(at: context.clock.timestamp())
        context.logger.info(
            "WireGuard key rotation started", metadata: ["generation": "\(directory.generation.number)"])
        releaseAll()
    }

    /// With `rotation`, first starts the generation after the given one, unless that has happened already.
    func status(after rotation: (generation: UInt64, force: Bool)?) async throws(SwarmError) -> EncryptionStatus {
        let isUsed =
            try leaderStore().networks.sorted.contains(where: \.spec.isEncrypted)
            || EncryptionSwitch(addresses: driver.dataPaths(in: driver.store)).hasPublicLink
        if isUsed, settledAt > context.clock.now() { await context.clock.sleep(for: settledAt - context.clock.now()) }
        let store = try leaderStore()
        directory.keepOnly(where: store.nodes.contains)
        if let rotation, rotation.generation == directory.generation.number {
            guard isUsed else {
                throw SwarmError(
                    .conflict, "cannot rotate the WireGuard keys: the swarm has no encrypted network and no public link"
                )
            }
            try rotate(store, force: rotation.force)
        }
        return EncryptionStatus(directory, isUp: store.isNodeUp, hostname: store.hostname)
    }
}

extension ObjectStore {
    fileprivate func isNodeUp(_ id: ObjectID) -> Bool { nodes[id].map { $0.status.state != "down" } ?? false }
    fileprivate func hostname(_ id: ObjectID) -> String { nodes[id]?.description.hostname ?? id }
}
