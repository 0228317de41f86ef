import ClusterSecurity
import CoreMetrics
import Events
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Queues the cluster's events on every manager, and posts them while this one leads.
@NodeLoop
final class WebhookSender: DaemonFeature {
    nonisolated static let settings: [DaemonSetting] = WebhookSettings.rows

    private struct Progress: Codable, Sendable, Equatable {
        var epoch: UInt64
        var index: UInt64
    }

    private struct Cursor: Codable, Sendable {
        var epoch: UInt64
        var position: Int
    }

    private static let progress = NodeCall<AnyManager, Progress, Bool>("nodes.webhook-progress")
    private static let backlog = NodeCall<AnyManager, Cursor, WebhookBacklog?>("nodes.webhook-backlog")
    private static let backlogTimeout: Duration = .seconds(2)
    private static let idleInterval: Duration = .milliseconds(200)
    private static let reportInterval: Duration = .milliseconds(500)
    /// An unchanged report is repeated for managers that have restarted or joined.
    private static let repeatInterval: Duration = .seconds(5)
    /// A queue up to this length is saved with each new event, and a longer one at the pace of the reports.
    private static let shortQueue: Int = 256

    private let context: NodeContext
    private let driver: NodeDriver
    private let nodeCalls: NodeCalls
    private let file: WebhookFile
    private var queue: WebhookQueue = WebhookQueue()
    /// The queue from before the restart, until the node has resumed its swarm.
    private var saved: SavedWebhookQueue?
    /// The queue's ``WebhookQueue/changeCount`` when it was last saved.
    private var savedChanges: UInt64?
    /// The log to which the queue's indexes belong.
    private var log: (cluster: String, epoch: UInt64) = ("", 0)
    private var lastCommit: UInt64 = 0
    private var isInCommit: Bool = false
    /// Whether this node leads and has merged the other managers' queues.
    private var hasTakenOver: Bool = false
    /// Nil if the webhook is off.
    private var client: WebhookClient?

    nonisolated static func checkBeforeStart(_ configuration: DaemonConfiguration, logger: Logger) throws(SwarmError) {
        _ = try WebhookClient(configuration, logger: logger)
    }

    init(_ node: NodeParts) {
        (context, driver, nodeCalls) = (node.context, node.driver, node.nodeCalls)
        file = WebhookFile(node.context)
        guard context.configuration.webhook.url != nil else { return }
        saved = file.load()
        context.events.observeClusterEvents { [weak self] event in NodeLoop.enter { self?.add(event) } }
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.progress) { progress, _ throws(SwarmError) in
            await self.follow(progress)
            return true
        }
        calls.on(Self.backlog) { cursor, _ throws(SwarmError) in await self.backlog(at: cursor) }
    }

    func start(on host: DaemonHost) async throws(SwarmError) {
        client = try WebhookClient(context.configuration, logger: context.logger)
    }

    func stop() async {
        save()
        await file.finish()
    }

    // MARK: Queueing

    /// Events that are published until ``didCommit(_:)`` belong to this commit.
    func willPublish(_ commit: Commit) { (lastCommit, isInCommit) = (commit.index, true) }
    func didCommit(_ commit: Commit) { isInCommit = false }

    private func add(_ event: SwarmEvent) {
        let filters: [WebhookFilter] = context.configuration.webhook.filters
        let isWanted: Bool = filters.contains {
            $0.matches(type: event.type, action: event.action, attributes: event.attributes)
        }
        guard isWanted || filters.isEmpty else { return }
        followLog()
        let index: UInt64 = isInCommit ? lastCommit : driver.store.index + 1
        guard let message = WebhookPayload.message(for: event, in: log.cluster, index: index) else { return }
        queue.append(message, at: context.clock.now())
        if queue.count <= Self.shortQueue { save() }
    }

    private func save() {
        guard client != nil, saved == nil, !log.cluster.isEmpty, savedChanges != queue.changeCount else { return }
        savedChanges = queue.changeCount
        file.save(queue, cluster: log.cluster, epoch: log.epoch, at: context.clock.now())
    }

    private func follow(_ progress: Progress) {
        followLog()
        if progress.epoch == log.epoch { queue.discard(through: progress.index) }
    }

    private func backlog(at cursor: Cursor) -> WebhookBacklog? {
        followLog()
        return cursor.epoch == log.epoch ? queue.backlog(from: cursor.position) : nil
    }

    private func followLog() {
        // A node that starts, stops or is locked has no log, and keeps its queue.
        guard let cluster = driver.session?.identity.principal.clusterID, let epoch = driver.epoch,
            (cluster, epoch) != log
        else { return }
        (log, queue, savedChanges) = ((cluster, epoch), WebhookQueue(), nil)
        if let saved, (saved.cluster, saved.epoch) == log { queue = WebhookQueue(saved, at: context.clock.now()) }
        if saved?.cluster != cluster || epoch >= saved?.epoch ?? 0 { saved = nil }
    }

    // MARK: Sending

    func run(_ api: NodeAPI) async {
        guard let client else { return }
        let reporter: Task<Void, Never> = Task { await reportProgress() }
        defer { reporter.cancel() }
        let metrics: WebhookMetrics = WebhookMetrics()
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let isLeader: Bool = driver.isLeader
            if isLeader, !hasTakenOver {
                await mergeOtherQueues()
                hasTakenOver = true
                continue
            }
            hasTakenOver = isLeader
            let message: WebhookMessage? = isLeader ? queue.next(at: context.clock.now()) : nil
            metrics.queued.set(queue.count)
            for (reason, count) in queue.takeDrops() where isLeader {
                metrics.dropped[reason]?.increment(by: count)
                context.logger.warning(
                    "dropped webhook events", metadata: ["count": "\(count)", "reason": "\(reason)"])
            }
            guard let message else {
                _ = await context.clock.tick(
                    every: driver.isManager ? Self.idleInterval : LocalNode.maintenanceInterval)
                continue
            }
            let (outcome, text) = await client.send(message, at: context.clock.timestamp())
            queue.finish(message, outcome, at: context.clock.now(), using: &random)
            (outcome == .delivered ? metrics.delivered : metrics.failed).increment()
            guard outcome != .delivered else { continue }
            context.logger.warning(
                "failed to post an event to the webhook", metadata: ["webhook.id": "\(message.id)", "error": "\(text)"])
        }
    }

    /// A manager that has restarted lacks the events of the time while it was down.
    private func mergeOtherQueues() async {
        followLog()
        for manager in otherManagers {
            var cursor: Cursor = Cursor(epoch: log.epoch, position: 0)
            while cursor.position < WebhookQueue.maximumMessages {
                let answer: Result<WebhookBacklog?, SwarmError> = await nodeCalls.call(
                    Self.backlog, on: manager, cursor, timeout: Self.backlogTimeout)
                guard case .success(let page?) = answer, cursor.epoch == log.epoch else { break }
                queue.merge(page, at: context.clock.now())
                guard page.count > 0 else { break }
                cursor.position += page.count
            }
        }
    }

    private var otherManagers: [ObjectID] {
        var managers: [ObjectID] = []
        driver.store.nodes.forEach { node in
            guard node.spec.role == "manager", node.status.state != "down", node.id != driver.nodeID else { return }
            managers.append(node.id)
        }
        return managers
    }

    /// Saves the queue, and tells the other managers which events they no longer need to keep.
    private func reportProgress() async {
        var (last, repeatAt): (Progress?, Instant) = (nil, context.clock.now())
        while await context.clock.tick(every: Self.reportInterval) {
            followLog()
            save()
            guard hasTakenOver, driver.isLeader, let epoch = driver.epoch else { continue }
            let progress: Progress = Progress(epoch: epoch, index: queue.finishedIndex(lastCommit: lastCommit))
            guard progress != last || repeatAt <= context.clock.now() else { continue }
            (last, repeatAt) = (progress, context.clock.now() + Self.repeatInterval)
            // If this node leads again later, it must not take these events back from a manager that missed the report.
            queue.discard(through: progress.index)
            let managers: [ObjectID] = otherManagers
            _ = await nodeCalls.callAll(Self.progress, on: managers, timeout: .seconds(1), totalTimeout: .seconds(1)) {
                _ in progress
            }
        }
    }
}

/// They exist from the start, so that a first failure is a rise.
private struct WebhookMetrics {
    let queued: Meter = Meter("swarmd_webhook_queued_events", help: "Events that are not delivered yet.")
    let delivered: Counter = Self.attempts("delivered")
    let failed: Counter = Self.attempts("failed")
    let dropped: [WebhookQueue.DropReason: Counter] = Dictionary(
        uniqueKeysWithValues: WebhookQueue.DropReason.allCases.map {
            let help: String = "Events that the leader gave up."
            return ($0, Counter("swarmd_webhook_dropped_events_total", help: help, labels: [("reason", $0.rawValue)]))
        })

    private static func attempts(_ result: String) -> Counter {
        Counter("swarmd_webhook_attempts_total", help: "Posts to the webhook.", labels: [("result", result)])
    }
}
