import ClusterSecurity
import Dispatching
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Keeps this machine out of the swarm if another one runs as the same node.
///
/// A refusal is stored. Otherwise the copy would take over, with its old data, when the other machine next restarts.
@NodeLoop
final class CloneGuard {
    /// Between two searches of a running node.
    private static let interval: Duration = .seconds(1)
    /// Between two updates of the record's `servedUntil`.
    private static let noteInterval: Duration = .seconds(600)

    /// Runs when another machine has been found. It may have announced its own address for the node.
    var onClone: (_ hasYielded: Bool) -> Void = { _ in }
    private(set) var refusal: SwarmError?
    private let context: NodeContext
    private let driver: NodeDriver
    private var claim: IdentityClaim?
    /// The other machine, while a full disk keeps the refusal from being stored.
    private var unsaved: String?
    /// The hosts for the next search; nil if none is due.
    private var suspects: Set<String>?
    /// Nil during a search.
    private var nextSearch: Instant?
    private var hasServed: Bool = false
    private var notedAt: Instant?

    private var file: String { context.paths.directory + "/duplicate" }

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(CloneSearch.addresses) { node, _ in await self.addresses(of: node) }
        calls.on(CloneSearch.claim) { isRunning, caller throws(SwarmError) in
            let host: String = HostAndPort.host(of: caller.address)
            if isRunning {
                await self.suspect(host)
            } else {
                self.context.logger.warning(
                    "a machine is starting that may be a clone of this node", metadata: ["peer.address": "\(host)"])
            }
            guard let claim = await self.claim else { throw SwarmError(.unavailable, SwarmText.notMember) }
            return claim
        }
    }

    /// Runs before a session opens. `former` is the node's address in its last one, and nil for a new identity.
    func admit(_ credentials: SwarmCredentials, former: String?) async throws(SwarmError) {
        let record: NodeRecord = credentials.record
        let tasks = try await context.runtime.containers().filter { $0.request?.standalone == nil && $0.pid != nil }
        let own = IdentityClaim(
            since: tasks.compactMap(\.startedAt).min() ?? context.clock.timestamp(), servedUntil: record.servedUntil,
            hasMoved: record.askedAdvertise?.host != HostAndPort.host(of: record.advertiseAddress),
            number: .random(in: 0...(1 << 52)))
        // Two machines that start at the same moment do not see each other yet.
        suspects = former.map { [HostAndPort.host(of: $0)] }
        // Where only the daemon has restarted, the tasks give this machine the better claim.
        if let former, otherMachine == nil, tasks.isEmpty || former != record.advertiseAddress {
            let search = CloneSearch(context: context, credentials: credentials, isRunning: false)
            if let clone = await search.run(at: [former]) {
                suspects = [HostAndPort.host(of: clone.address)]
                if clone.claim?.hasOlderDisk(than: own) != true { yield(to: clone) }
            }
        }
        refusal = otherMachine.map { refusal(of: record.nodeID, beside: $0) }
        if let refusal {
            for task in tasks { Task { try? await context.runtime.stop(task.id, signal: nil, gracePeriod: nil) } }
            throw refusal
        }
        (claim, hasServed, notedAt, nextSearch) = (own, !tasks.isEmpty, nil, context.clock.now())
    }

    func suspect(_ host: String) {
        suspects = Set([host] + (suspects ?? []).prefix(3))
        compareClaims()
    }

    func swarmErased() { (refusal, unsaved, claim, suspects) = (nil, nil, nil, nil) }

    func tick() {
        guard let session = driver.session else { return }
        if driver.sessionID != nil {
            hasServed = true
            if notedAt.map({ context.clock.now() - $0 >= Self.noteInterval }) != false {
                notedAt = context.clock.now()
                session.updateRecord { $0.servedUntil = context.clock.timestamp() }
            }
        } else if !hasServed {
            // Time without a leader earns no claim.
            claim?.since = context.clock.timestamp()
        }
        compareClaims()
    }

    /// With a machine that runs at the same time.
    func compareClaims() {
        guard let hosts = suspects, let due = nextSearch, context.clock.now() >= due,
            let session = driver.session, let port = try? HostAndPort.port(of: session.record.advertiseAddress)
        else { return }
        (suspects, nextSearch) = (nil, nil)
        Task {
            let search = CloneSearch(context: context, credentials: session.credentials, isRunning: true)
            let clone: CloneSearch.Clone? = await search.run(at: hosts.map { "\($0):\(port)" })
            nextSearch = context.clock.now() + Self.interval
            guard session === driver.session, let claim else { return }
            guard let clone, let other = clone.claim, other.number != claim.number else {
                // The other machine may have given up already.
                if hosts != [HostAndPort.host(of: session.record.advertiseAddress)] { onClone(false) }
                return
            }
            if claim.yields(to: other) { yield(to: clone) }
            suspect(HostAndPort.host(of: clone.address))
            onClone(claim.yields(to: other))
        }
    }

    private func addresses(of node: String) -> [String] {
        guard let machine = driver.machine, node != machine.nodeID else { return [] }
        return machine.route(to: node).addresses
    }

    private var otherMachine: String? {
        let stored: String = SystemFile.text(file)
        return stored.isEmpty ? unsaved : stored
    }

    private func yield(to clone: CloneSearch.Clone) {
        let host: String = HostAndPort.host(of: clone.address)
        if (try? ProtectedFile.replace(file, with: Array((host + "\n").utf8))) == nil { unsaved = host }
    }

    private func refusal(of node: String, beside host: String) -> SwarmError {
        SwarmError(
            .unavailable,
            "this machine runs no tasks, because the one at \(host) was running as the same node, \(node): one is a "
                + "clone of the other. To make this one a new node, run \"swarmctl swarm leave --force\" here, and "
                + "join again. To let it replace the other, shut that one down for good, delete "
                + "\(file) here, and restart swarmd",
            reason: .duplicateNode)
    }
}
