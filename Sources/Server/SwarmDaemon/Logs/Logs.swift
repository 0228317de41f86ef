import DockerAPI
import LogGathering
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// Gathers tasks' logs from all nodes for this node's clients, and answers other managers' reads.
@NodeLoop
final class Logs {
    /// A node that answers at all does so in this time, plus the time that it was asked to wait.
    private static let answerTimeout: Duration = .seconds(3)
    /// A node that is known to be down is still tried, in case it is back.
    private static let downNodeTimeout: Duration = .seconds(1)

    /// Limits the reads from one node that return at once, and so the text that is in transit from it.
    private struct RemoteReads {
        var pool = SharedPool<Int>(
            PoolLimits("reads of logs from a node", places: 12, share: 8, reserved: 0, queue: .max, hold: nil))
        /// At most `LogGatherer.asksPerNodeMax` for each client.
        var waiting: [Int: CheckedContinuation<SwarmError?, Never>] = [:]
    }

    private let context: NodeContext
    private let driver: NodeDriver
    /// The clients that follow a service or a task, by its id.
    private var watchers: [ObjectID: [Int: AsyncStream<Void>.Continuation]] = [:]
    private var lastWatcher = 0
    private var remoteReads: [ObjectID: RemoteReads] = [:]
    private var lastRead = 0

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    // MARK: Gathering

    /// `removed` are further tasks to read, which the store no longer has.
    nonisolated func gather(
        _ scope: LogScope?, _ options: LogOptions, removed: [LogPlace] = [],
        to deliver: @escaping @Sendable ([GatheredLine]) async throws -> Void
    ) async throws {
        let collector = LogCollector(
            places: { await self.places(of: scope, removed: removed) }, ask: { await self.read(from: $0, $1) })
        let changes = await self.changes(of: scope?.id ?? "")
        try await collector.run(LogGatherer(scope, options), changes: changes, to: deliver)
    }

    private func places(of scope: LogScope?, removed: [LogPlace]) -> LogGatherer.Event {
        guard let machine = driver.machine else { return .places([], isGone: true) }
        let store = machine.store
        let tasks: [SwarmTask]
        let isGone: Bool
        switch scope {
        case .service(let id): (tasks, isGone) = (store.tasks(ofService: id), store.services[id] == nil)
        case .task(let id): (tasks, isGone) = ([store.tasks[id]].compactMap { $0 }, store.tasks[id] == nil)
        case .stack(let name):
            let services = store.serviceIDs(inStack: name)
            (tasks, isGone) = (services.flatMap { store.tasks(ofService: $0) }, services.isEmpty)
        case nil: (tasks, isGone) = ([], true)
        }
        let places = tasks.compactMap { task -> LogPlace? in
            guard let node = task.nodeID, let container = task.status.startedContainer?.containerID,
                !container.isEmpty, !task.isAttachment
            else { return nil }
            return LogPlace(
                task: task.id, service: task.serviceID ?? "", name: task.displayName, node: node,
                nodeName: store.logName(ofNode: node), container: container,
                isEnded: task.status.state.isTerminal,
                isNodeDown: store.isNodeDown(node))
        }
        return .places(removed + places, isGone: isGone)
    }

    /// Yields whenever a service's tasks, or one task, may have changed.
    private func changes(of id: ObjectID) -> AsyncStream<Void> {
        let (changes, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        lastWatcher += 1
        let key = lastWatcher
        watchers[id, default: [:]][key] = continuation
        continuation.onTermination = { [weak self] _ in Task { await self?.removeWatcher(id, key) } }
        return changes
    }

    private func removeWatcher(_ id: ObjectID, _ key: Int) {
        watchers[id]?[key] = nil
        if watchers[id]?.isEmpty == true { watchers[id] = nil }
    }

    func notifyWatchers(of commit: Commit) {
        guard !watchers.isEmpty else { return }
        var touched: Set<ObjectID> = []
        for change in commit.changes {
            switch change.after ?? change.before {
            case .task(let task):
                touched.insert(task.id)
                if let service = task.serviceID { touched.insert(service) }
                if let stack = task.serviceLabels?[StackLabel.namespace] { touched.insert(LogScope.stack(stack).id) }
            case .service(let service) where change.after == nil:
                touched.insert(service.id)
                if let stack = service.spec.labels?[StackLabel.namespace] { touched.insert(LogScope.stack(stack).id) }
            case .node(let node):
                // A node's state changes rarely, so every watcher is notified.
                guard case .node(let before) = change.before, change.after != nil,
                    before.status.state == node.status.state
                else {
                    touched.formUnion(watchers.keys)
                    continue
                }
            default: continue
            }
        }
        for id in touched { for watcher in (watchers[id] ?? [:]).values { watcher.yield() } }
    }

    // MARK: Asking a node

    private func read(from node: ObjectID, _ ask: LogAsk) async -> Result<LogAnswer, SwarmError> {
        guard let machine = driver.machine, let session = driver.session else {
            return .failure(SwarmError(.unavailable, SwarmText.notMember))
        }
        if node == machine.nodeID { return .success(await readLocally(ask)) }
        do throws(SwarmError) {
            let kind = ask.search == nil ? ClusterCall.logs : ClusterCall.searchLogs
            let call = try kind.encode(ask)
            let route = session.complete(machine.route(to: node))
            let waits = ask.patience > .zero
            let isDown = machine.store.isNodeDown(node)
            let limit = isDown ? Self.downNodeTimeout : Self.answerTimeout
            let labels = ask.wants.first.flatMap { machine.store.tasks[$0.task]?.serviceLabels }
            let read: Int? = waits ? nil : try await beginRead(of: node, in: labels?[StackLabel.namespace])
            let answer: [UInt8]
            do throws(SwarmError) {
                answer = try await session.links.call(
                    call, to: route, needsManager: false, timeout: ask.patience + limit)
            } catch {
                if let read { endRead(read, of: node, error) }
                throw error
            }
            if let read { endRead(read, of: node, nil) }
            return .success(try kind.response.decode(answer))
        } catch { return .failure(error) }
    }

    private func beginRead(of node: ObjectID, in stack: String?) async throws(SwarmError) -> Int {
        lastRead += 1
        let read: Int = lastRead
        let outcome = remoteReads[node, default: RemoteReads()].pool.claim(read, for: PoolOwner(stack: stack))
        guard outcome != .granted else { return read }
        let failure = await withCheckedContinuation { remoteReads[node, default: RemoteReads()].waiting[read] = $0 }
        if let failure { throw failure }
        return read
    }

    private func endRead(_ read: Int, of node: ObjectID, _ failure: SwarmError?) {
        guard var reads = remoteReads.removeValue(forKey: node) else { return }
        if let failure {
            // The waiting reads would fail in the same way, only later.
            for (other, waiting) in reads.waiting.sorted(by: { $0.key < $1.key }) {
                reads.pool.release(other)
                waiting.resume(returning: failure)
            }
            reads.waiting = [:]
        }
        for next in reads.pool.release(read) { reads.waiting.removeValue(forKey: next)?.resume(returning: nil) }
        if !reads.pool.isEmpty { remoteReads[node] = reads }
    }

    // MARK: Answering

    func addCalls(to calls: ClusterCallServer) {
        calls.on(ClusterCall.logs) { request, _ throws(SwarmError) in await self.readLocally(request) }
        calls.on(ClusterCall.searchLogs) { request, _ throws(SwarmError) in await self.readLocally(request) }
    }

    private func readLocally(_ ask: LogAsk) async -> LogAnswer {
        let containers = ask.wants.map { driver.machine?.agent.containerID(ofTask: $0.task) ?? $0.container }
        return await LogTeller(runtime: context.runtime).answer(ask, containers: containers)
    }
}

extension ObjectStore {
    /// The node's host name, or else its ID.
    func logName(ofNode node: ObjectID) -> String {
        let host = nodes[node]?.description.hostname ?? ""
        return host.isEmpty ? node : host
    }
}
