import ClusterSecurity
import Events
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// Brings every record to every manager, without Raft, so that it also works without a quorum.
///
/// A node reports its own records at once: a manager to all the others, a worker to one manager. Managers also fetch
/// from each other whatever they lack. Both sides compare coverage, so a call may be lost or repeated.
@NodeLoop
final class AuditReplication {
    static let reportCall = NodeCall<AnyNode, Page, AuditCoverage>(
        "audit.report", request: .json(maximumBytes: 4 * pageBytes), response: .json)
    static let fetchCall = NodeCall<AnyManager, AuditCoverage, Page>("audit.fetch")

    private nonisolated static let pageBytes = 512 << 10
    /// The most pages of one exchange. The next one continues.
    private static let pagesMax = 512
    private static let callTimeout: Duration = .seconds(3)

    struct Page: Codable, Sendable {
        /// JSON lines.
        var lines: String
    }

    /// This node's reports to one manager.
    private struct Delivery {
        /// The writer's revision that the manager has.
        var revision: Int?
        var isUnderWay = false
        var retryAt = Instant.zero
        var backoff = Backoff(initial: .seconds(1), maximum: .seconds(10))
    }

    private let context: NodeContext
    private let driver: NodeDriver
    private let writer: AuditWriter
    private var revision = 0
    private var deliveries: [ObjectID: Delivery] = [:]
    /// What each manager last said it has of this node's records.
    private var acknowledged: [ObjectID: AuditCoverage] = [:]

    init(_ context: NodeContext, _ driver: NodeDriver, _ writer: AuditWriter) {
        (self.context, self.driver, self.writer) = (context, driver, writer)
    }

    var isReporting: Bool { deliveries.values.contains(where: \.isUnderWay) }

    // MARK: Reporting

    /// Starts to send what managers lack of this node's records.
    func report(revision: Int) {
        self.revision = max(self.revision, revision)
        guard let nodeID = driver.session?.record.nodeID else { return }
        let managers = managers()
        let ids = Set(managers.map(\.nodeID))
        deliveries = deliveries.filter { ids.contains($0.key) || $0.value.isUnderWay }
        acknowledged = acknowledged.filter { ids.contains($0.key) }
        // A worker turns to the next manager only if the first does not answer. When another one leads, the worker
        // compares with that one, so nothing is lost with a manager that has not passed it on.
        for choices in driver.isManager ? managers.map({ [$0] }) : [managers] {
            guard let key = choices.first?.nodeID else { continue }
            let delivery = deliveries[key] ?? Delivery()
            guard delivery.revision != self.revision, !delivery.isUnderWay, delivery.retryAt <= context.clock.now()
            else { continue }
            deliveries[key, default: delivery].isUnderWay = true
            Task { await deliver(to: choices, as: nodeID, key: key) }
        }
    }

    private func deliver(to choices: [PeerRoute], as nodeID: ObjectID, key: ObjectID) async {
        let sent = revision
        for manager in choices where await send(to: manager, as: nodeID) {
            deliveries[key] = Delivery(revision: sent)
            if sent != revision { report(revision: revision) }
            return
        }
        var (delivery, generator) = (deliveries[key] ?? Delivery(), SystemRandomNumberGenerator())
        // A manager reports to each of the others, and one that is down must not slow its other calls.
        let delay: Duration =
            driver.isManager ? delivery.backoff.next(using: &generator) : ManagerClient(driver: driver).backOff()
        (delivery.isUnderWay, delivery.retryAt) = (false, context.clock.now() + delay)
        deliveries[key] = delivery
    }

    /// Returns true once the manager has all of this node's records.
    private func send(to manager: PeerRoute, as nodeID: ObjectID) async -> Bool {
        let isOwn = Self.streams(of: nodeID)
        for _ in 0..<Self.pagesMax {
            let known = acknowledged[manager.nodeID]
            // A first page of one line finds out what the manager has.
            let limit = known == nil ? 1 : Self.pageBytes
            let lines = await writer.lines(missingFrom: known ?? AuditCoverage(), of: isOwn, limit: limit)
            if lines.isEmpty { return true }
            guard let answer: AuditCoverage = try? await call(Self.reportCall, Page(lines: lines), on: manager),
                answer != known
            else { return false }
            acknowledged[manager.nodeID] = answer
        }
        return false
    }

    // MARK: Fetching

    /// Fetches what the other managers have and this one lacks. Returns those from which it now has everything.
    @discardableResult
    func fetch(within limit: Duration) async -> Set<ObjectID> {
        guard driver.isManager else { return [] }
        let deadline = context.clock.now() + limit
        let fetches = managers().map { manager in (manager.nodeID, Task { await fetch(from: manager, until: deadline) })
        }
        var completed: Set<ObjectID> = []
        for (id, fetch) in fetches where await fetch.value { completed.insert(id) }
        return completed
    }

    private func fetch(from manager: PeerRoute, until deadline: Instant) async -> Bool {
        let generation = driver.generation
        var former: AuditCoverage?
        for _ in 0..<Self.pagesMax where context.clock.now() < deadline {
            let coverage = await writer.coverage { _ in true }
            guard coverage != former, let page: Page = try? await call(Self.fetchCall, coverage, on: manager),
                generation == driver.generation
            else { return false }
            await writer.receive(page.lines) { $0 }
            if page.lines.utf8.count < Self.pageBytes { return true }
            former = coverage
        }
        return false
    }

    // MARK: Answering

    /// Answers from what this manager has, without asking the leader.
    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.reportCall) { [self] page, caller throws(SwarmError) in
            let node: Node = try await knownNode(caller.principal.nodeID)
            await writer.receive(page.lines) { $0.reported(by: node.id, node.description.hostname ?? "") }
            return await writer.coverage(of: Self.streams(of: node.id))
        }
        calls.on(Self.fetchCall) { [self] coverage, caller throws(SwarmError) in
            // A demoted node's certificate says "manager" until it is renewed.
            guard try await knownNode(caller.nodeID).spec.role == "manager" else {
                throw SwarmError(
                    .failedPrecondition, "node \(caller.nodeID) is not a manager, and cannot read the audit log")
            }
            return Page(lines: await writer.lines(missingFrom: coverage, of: { _ in true }, limit: Self.pageBytes))
        }
    }

    private func knownNode(_ id: ObjectID) throws(SwarmError) -> Node {
        try driver.requireManager()
        guard let node = driver.store.nodes[id] else {
            throw SwarmError(.unavailable, "this manager does not know node \(id) yet")
        }
        return node
    }

    // MARK: Managers

    private nonisolated static func streams(of nodeID: ObjectID) -> @Sendable (String) -> Bool {
        let own = AuditCategory.allCases.map { $0.stream(of: nodeID) }
        return { own.contains($0) }
    }

    /// The other managers, the leader first.
    private func managers() -> [PeerRoute] {
        let routes = ManagerClient(driver: driver).routes()
        guard driver.isManager else { return routes }
        let store = driver.store
        return routes.filter { store.nodes[$0.nodeID]?.spec.role == "manager" }
    }

    private func call<Caller, Request, Response>(
        _ call: NodeCall<Caller, Request, Response>, _ request: Request, on manager: PeerRoute
    ) async throws(SwarmError) -> Response {
        try await DirectClient(driver: driver)
            .call(call, request, to: manager, needsManager: true, timeout: Self.callTimeout)
    }
}
