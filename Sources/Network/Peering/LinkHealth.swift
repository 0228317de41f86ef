package import SwarmCore

/// The leader's exchanges of catalogs with one peer: when the next one is due, and how the last one ended.
package struct LinkHealth: Sendable, Equatable, Codable {
    package static let interval: Duration = .seconds(3)
    package static let retryInterval: Duration = .seconds(1)

    package private(set) var lastContact: Timestamp?
    package private(set) var error: String?
    private var isExchanging: Bool = false
    private var hasNews: Bool = false
    private var dueNanoseconds: Int64 = .min

    package init() {}

    /// This swarm's catalog has changed. An exchange that is under way may carry the old one.
    package mutating func noteChange() { hasNews = true }

    /// Returns whether to start an exchange now. One runs at a time, and news does not shorten the wait after an error.
    package mutating func begin(at now: Instant) -> Bool {
        guard !isExchanging, now.nanoseconds >= dueNanoseconds || hasNews && error == nil else { return false }
        (isExchanging, hasNews) = (true, false)
        return true
    }

    package mutating func finish(error: String?, at now: Instant, time: Timestamp) {
        (isExchanging, self.error) = (false, error)
        if error == nil { lastContact = time }
        dueNanoseconds = (now + (error == nil ? Self.interval : Self.retryInterval)).nanoseconds
    }
}

/// The state that `peer ls` shows.
package enum PeerState: String, Sendable, Codable {
    /// Its token has not been used yet.
    case waiting
    case expired
    /// `peer add` is running, or was interrupted.
    case incomplete
    case connecting, up, down
    /// The peer has removed this swarm.
    case removed

    package init(_ record: PeerRecord, _ health: LinkHealth?, at time: Timestamp) {
        if record.activeLink != nil {
            self = health?.error != nil ? .down : health?.lastContact == nil ? .connecting : .up
        } else if let invitation = record.invitation {
            self = time < invitation.expiresAt ? .waiting : .expired
        } else {
            self = record.link == nil ? .incomplete : .removed
        }
    }
}

/// Remembers which addresses have failed lately, so that they are tried last.
package struct RecentFailures: Sendable {
    package static let memory: Duration = .seconds(30)

    private var failedAt: [GatewayAddress: Instant] = [:]

    package init() {}

    package mutating func record(_ address: GatewayAddress, hasFailed: Bool, at now: Instant) {
        if hasFailed { failedAt = failedAt.filter { now - $0.value < Self.memory } }
        failedAt[address] = hasFailed ? now : nil
    }

    /// The items without a recent failure in their given order, then the others with the oldest failure first.
    package func ordered<Item>(_ items: [Item], at now: Instant, by address: (Item) -> GatewayAddress?) -> [Item] {
        let marked: [(item: Item, failure: Instant?)] = items.map { item in
            (item, address(item).flatMap { failedAt[$0] }.flatMap { now - $0 < Self.memory ? $0 : nil })
        }
        let failed: [(item: Item, failure: Instant)] = marked.compactMap { entry in
            entry.failure.map { (entry.item, $0) }
        }
        return marked.filter { $0.failure == nil }.map(\.item) + failed.sorted { $0.failure < $1.failure }.map(\.item)
    }
}
