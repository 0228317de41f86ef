import DequeModule
package import SwarmCore

/// One event on its way to the receiver.
package struct WebhookMessage: Sendable, Equatable {
    /// The same on every manager and in every attempt.
    package var id: String
    /// The Raft index of the commit that caused it.
    package var index: UInt64
    package var body: [UInt8]

    package init(id: String, index: UInt64, body: [UInt8]) { (self.id, self.index, self.body) = (id, index, body) }
}

/// The messages that are not delivered yet. They are sent in order and one at a time, and retried with backoff.
///
/// Every manager fills its queue, and only the leader sends. Followers discard what the leader has finished, so a new
/// leader continues where the last one stopped. It first merges the others' queues into its own.
package struct WebhookQueue: Sendable {
    package static let maximumMessages: Int = 10_000
    package static let maximumBytes: Int = 16 << 20
    package static let maximumAge: Duration = .seconds(24 * 3600)
    package static let maximumDelay: Duration = .seconds(300)
    /// After this many rejections a message is dropped, so that it does not hold up the later ones.
    package static let maximumRejections: Int = 5

    package enum Outcome: Sendable, Equatable {
        case delivered
        /// The receiver does not accept this message.
        case rejected
        /// The receiver is unreachable, overloaded or misconfigured, which would affect any message.
        case failed(retryAfter: Duration?)

        package init(status: UInt, retryAfter: Duration?) {
            switch status {
            case 200...299: self = .delivered
            case 400, 409, 413, 415, 422: self = .rejected
            default: self = .failed(retryAfter: retryAfter)
            }
        }
    }

    package enum DropReason: String, Sendable, CaseIterable {
        case overflow, expired, rejected
    }

    private struct Entry: Sendable {
        var message: WebhookMessage
        var queuedAt: Instant
    }

    private var entries: Deque<Entry> = []
    private var bytes: Int = 0
    private var backoff: Backoff = Backoff(initial: .seconds(1), maximum: Self.maximumDelay)
    private var rejections: Int = 0
    private var drops: [DropReason: Int] = [:]
    /// The highest index that another manager has finished.
    private var finishedElsewhere: UInt64 = 0
    /// The commits of these messages may be applied once more after the restart.
    private var restored: Set<String> = []
    package private(set) var notBefore: Instant?
    /// Rises whenever a message comes or goes.
    package private(set) var changeCount: UInt64 = 0

    package init() {}

    package init(_ saved: SavedWebhookQueue, at now: Instant) {
        finishedElsewhere = saved.finished
        for item in saved.items {
            let waited: Duration = min(.seconds(max(0, item.secondsWaited)), Self.maximumAge)
            append(item.message.message, at: now + (.zero - waited))
        }
        restored = Set(entries.map(\.message.id))
    }

    package var count: Int { entries.count }

    package func saved(cluster: String, epoch: UInt64, at now: Instant) -> SavedWebhookQueue {
        let items: [SavedWebhookQueue.Item] = entries.map {
            .init(message: WebhookBacklog.Item($0.message), secondsWaited: (now - $0.queuedAt).components.seconds)
        }
        return SavedWebhookQueue(cluster: cluster, epoch: epoch, finished: finishedElsewhere, items: items)
    }

    /// Drops the oldest messages if the queue is full.
    package mutating func append(_ message: WebhookMessage, at now: Instant) {
        if !restored.contains(message.id) { insert(message, at: now) }
    }

    private mutating func insert(_ message: WebhookMessage, at now: Instant) {
        guard message.index > finishedElsewhere else { return }
        changeCount += 1
        entries.append(Entry(message: message, queuedAt: now))
        bytes += message.body.count
        while entries.count > Self.maximumMessages || bytes > Self.maximumBytes { removeFirst(.overflow) }
    }

    /// The message to send now, if any. It stays in the queue until ``finish(_:_:at:using:)``.
    package mutating func next(at now: Instant) -> WebhookMessage? {
        while let first = entries.first, now - first.queuedAt > Self.maximumAge { removeFirst(.expired) }
        if let notBefore, now < notBefore { return nil }
        return entries.first?.message
    }

    package mutating func finish(
        _ message: WebhookMessage, _ outcome: Outcome, at now: Instant, using random: inout some RandomNumberGenerator
    ) {
        // It may have been dropped during the attempt.
        let isFirst: Bool = entries.first?.message.id == message.id
        if outcome == .rejected, isFirst { rejections += 1 }
        switch outcome {
        case .failed(let demanded):
            notBefore = now + max(backoff.next(using: &random), min(demanded ?? .zero, Self.maximumDelay))
        case .rejected where isFirst && rejections < Self.maximumRejections:
            notBefore = now + .seconds(1)
        case .delivered, .rejected:
            if isFirst { removeFirst(outcome == .rejected ? .rejected : nil) }
            backoff.reset()
            notBefore = nil
        }
    }

    /// The index up to which all messages are delivered or dropped, given the index of the last commit.
    package func finishedIndex(lastCommit: UInt64) -> UInt64 {
        entries.first.map { $0.message.index - 1 } ?? lastCommit
    }

    /// Discards the messages that another manager has finished, also those that are appended later.
    package mutating func discard(through index: UInt64) {
        finishedElsewhere = max(finishedElsewhere, index)
        while let first = entries.first, first.message.index <= index { removeFirst(nil) }
    }

    /// One page of the messages, from the one at that position.
    package func backlog(from position: Int) -> WebhookBacklog {
        var (page, size): (WebhookBacklog, Int) = (WebhookBacklog(finished: finishedElsewhere), 0)
        for entry in entries.dropFirst(max(0, position)) {
            guard size < WebhookBacklog.pageBytes else { break }
            page.items.append(WebhookBacklog.Item(entry.message))
            size += entry.message.body.count
        }
        return page
    }

    /// Adds another manager's messages that this queue lacks, in the order of their commits.
    package mutating func merge(_ page: WebhookBacklog, at now: Instant) {
        discard(through: page.finished)
        var known: Set<String> = Set(entries.map(\.message.id))
        let added: [Entry] = page.items.filter { known.insert($0.id).inserted }.map {
            Entry(message: $0.message, queuedAt: now)
        }
        guard !added.isEmpty else { return }
        let all: [Entry] = (Array(entries) + added).sorted { $0.message.index < $1.message.index }
        (entries, bytes, rejections) = ([], 0, 0)
        for entry in all { insert(entry.message, at: entry.queuedAt) }
    }

    /// The drops since the last call.
    package mutating func takeDrops() -> [DropReason: Int] {
        defer { drops = [:] }
        return drops
    }

    private mutating func removeFirst(_ reason: DropReason?) {
        guard let entry = entries.popFirst() else { return }
        bytes -= entry.message.body.count
        rejections = 0
        changeCount += 1
        if let reason { drops[reason, default: 0] += 1 }
    }
}
