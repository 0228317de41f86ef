package import SwarmCore
package import SwarmModel

/// What any two nodes say about a ``StorageFence``. An answer repeats the question's time, on the asker's clock.
package enum WitnessMessage: Sendable, Equatable {
    /// The sender gets no lease from a leader.
    case vouchForMe(sentAt: Instant)
    case vouched(sentAt: Instant)
    /// The leader asks when the witness last vouched for the node.
    case inquiry(about: ObjectID, sentAt: Instant)
    case testimony(about: ObjectID, sentAt: Instant, quiet: Duration)
}

/// A node's memory of whom it has vouched for. A restart loses it, so its start counts as vouching for everybody.
package struct Witness: Sendable {
    private let startedAt: Instant
    private var vouchedAt: [ObjectID: Instant] = [:]

    package init(at now: Instant) { startedAt = now }

    /// Returns nil if the message is no question.
    package mutating func answer(_ message: WitnessMessage, from source: ObjectID, at now: Instant) -> WitnessMessage? {
        switch message {
        case .vouchForMe(let sentAt):
            vouchedAt[source] = now
            return .vouched(sentAt: sentAt)
        case .inquiry(let node, let sentAt):
            return .testimony(about: node, sentAt: sentAt, quiet: now - (vouchedAt[node] ?? startedAt))
        case .vouched, .testimony: return nil
        }
    }

    package mutating func forget(_ nodes: Set<ObjectID>) { vouchedAt = vouchedAt.filter { !nodes.contains($0.key) } }
}

/// What the witnesses have answered to one of the leader's inquiries about a silent node.
package struct Inquiry: Sendable {
    /// The leader asks again after this time.
    package static let interval: Duration = .seconds(2)

    package let sentAt: Instant
    /// For how long before ``sentAt`` each witness had surely not vouched.
    package private(set) var quiet: [ObjectID: Duration]

    package init(sentAt: Instant, quiet: [ObjectID: Duration] = [:]) {
        self.sentAt = sentAt
        self.quiet = quiet
    }

    /// The witness may have answered only just now, so the answer's delay does not count.
    package mutating func record(_ time: Duration, of witness: ObjectID, askedAt: Instant, at now: Instant) {
        if askedAt == sentAt { quiet[witness] = time - (now - sentAt) }
    }
}
