import SwarmCore

/// When the key of the gossip changes: a new one is made known before anybody seals with it, and the old one is kept
/// until nobody does.
enum GossipKeyRotation {
    static let interval: Duration = .seconds(12 * 3600)
    /// Every node has asked for the keys in this time, or is cut off and asks when it is back.
    static let spread: Duration = .seconds(300)
    /// Nodes that are no managers ask so often.
    static let pollInterval: Duration = .seconds(60)

    /// The first step, ahead of its time. Nil during the last step, in which nodes may still seal with either key.
    static func early(keys: [String], fresh: () -> String) -> [String]? {
        keys.count > 2 ? nil : keys.prefix(1) + [fresh()]
    }

    /// The next step's keys, newest first, or nil when it is not due; `changedAt` is when the last was taken.
    static func next(keys: [String], changedAt: Timestamp, at now: Timestamp, fresh: () -> String)
        -> [String]?
    {
        guard let primary = keys.first else { return [fresh()] }
        let age = now - changedAt
        switch keys.count {
        // One key for long: another is made known.
        case 1: return age >= interval ? [primary, fresh()] : nil
        // Everybody knows it: it is sealed with.
        case 2: return age >= spread ? [keys[1], primary, primary] : nil
        // Nobody seals with the old one any more.
        default: return age >= spread ? [primary] : nil
        }
    }
}
