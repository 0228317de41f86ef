import ClusterSecurity
import DockerAPI
import EngineHTTP
import Events
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The node's part in the audit log: passes its events to the writer, and keeps the writer and the replication going.
@NodeLoop
final class Audit: DaemonFeature {
    /// Events of this long share a write.
    private static let writeInterval: Duration = .milliseconds(20)
    private static let fetchInterval: Duration = .seconds(10)
    private static let fetchLimit: Duration = .seconds(60)
    /// How long a leaving node waits for its last record to reach a manager.
    private static let farewellMax: Duration = .seconds(1)

    nonisolated let writer: AuditWriter
    let replication: AuditReplication
    nonisolated let context: NodeContext
    nonisolated let driver: NodeDriver
    private var commits = CommitTracker()
    /// The generation of the session whose swarm the writer knows.
    private var generation: Int?

    init(_ node: NodeParts) {
        (context, driver, writer) = (node.context, node.driver, AuditWriter(node.context))
        replication = AuditReplication(context, driver, writer)
    }

    func addCalls(to calls: ClusterCallServer) { replication.addCalls(to: calls) }
    func stop() async { await writer.finish() }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        AuditRoute.add(to: &router, self)
        router.auditor = APIAuditor(self)
    }

    // MARK: Events

    /// Adds a record of this node's own.
    nonisolated func add(_ record: AuditRecord) {
        var record = record
        record.node = context.facts.hostname
        writer.inbox.add(record, at: context.clock.now())
    }

    func didStep() { followSession() }
    func didReplay(_ commit: Commit) { didCommit(commit) }

    func didCommit(_ commit: Commit) {
        followSession()
        if let change = commits.note(commit) { writer.inbox.add(.change(change)) }
    }

    /// Tells the writer which swarm the events that follow belong to.
    private func followSession() {
        guard generation != driver.generation, let principal = driver.session?.identity.principal else { return }
        (generation, commits) = (driver.generation, CommitTracker())
        writer.inbox.add(.entered(swarmID: principal.clusterID, nodeID: principal.nodeID))
    }

    func swarmErased() { writer.inbox.add(.left) }

    /// Records a join that failed, and any other call that was refused for lack of a credential or a right.
    func didFail(_ call: String, from origin: CallOrigin, _ error: SwarmError) {
        let (isJoin, caller) = (call == ClusterCall.enrol.name, origin.principal)
        // A wrong join token is an invalid argument, as in Docker.
        let isRefusal =
            [.unauthenticated, .permissionDenied].contains(error.code) || isJoin && error.code == .invalidArgument
        guard isJoin || isRefusal else { return }
        var record = AuditRecord(
            isJoin ? "node.join" : "node.call", isRefusal ? .refused : .failed, at: context.clock.timestamp())
        (record.actor, record.client) = (caller.map { "node:" + $0.nodeID } ?? "anonymous", origin.address)
        record.object = AuditObject("node", id: caller?.nodeID ?? "", detail: isJoin ? "" : call)
        record.reason = Redaction.text(error.message)
        add(record)
    }

    /// Tells the request's record what is submitted. If that succeeds, its log entry holds the record instead.
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async -> Principal {
        switch request {
        case .initializeSwarm: break
        case .leaveSwarm: await announceLeaving(principal)
        default:
            guard let notes = RequestNotes.current else { break }
            // What the daemon submits on the way has no author, so the request still needs a record of its own.
            if (try? LeaderCommand(request))?.isAudited == false { break }
            notes.change { $0.request = request }
        }
        return principal
    }

    /// The result of leaving stays on this node, so the managers are told beforehand.
    private func announceLeaving(_ principal: Principal) async {
        guard driver.session != nil else { return }
        var record = AuditRecord("swarm.leave", .started, at: context.clock.timestamp())
        record.setCaller(principal.identity, principal)
        record.object.kind = "swarm"
        add(record)
        replication.report(revision: await writer.drain())
        let deadline = context.clock.now() + Self.farewellMax
        while replication.isReporting, context.clock.now() < deadline,
            await context.clock.sleep(for: Self.writeInterval)
        {}
    }

    // MARK: Jobs

    func run(_ api: NodeAPI) async { await run() }

    /// Runs until the task is cancelled.
    nonisolated func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.write() }
            group.addTask { await self.maintain() }
            group.addTask { await self.fetch() }
        }
    }

    private nonisolated func write() async {
        var reported = 0
        for await _ in writer.inbox.arrivals {
            let revision = await writer.drain()
            if revision != reported { await replication.report(revision: revision) }
            reported = revision
            await context.clock.sleep(for: Self.writeInterval)
        }
    }

    /// Retries what could not be written or reported, and writes the counts of a flood.
    private func maintain() async {
        while await context.clock.tick(every: LocalNode.maintenanceInterval) {
            replication.report(revision: await writer.drain())
        }
    }

    private func fetch() async {
        var dueAt = context.clock.now()
        while await context.clock.tick(every: LocalNode.maintenanceInterval) {
            guard driver.isManager, dueAt <= context.clock.now() else { continue }
            await replication.fetch(within: Self.fetchLimit)
            dueAt = context.clock.now() + Self.fetchInterval
        }
    }
}
