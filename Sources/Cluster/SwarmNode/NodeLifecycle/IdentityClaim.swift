package import SwarmCore

/// What a machine says for itself when two run as one node. Both compare the same two claims, so exactly one gives up.
package struct IdentityClaim: Sendable, Equatable, Codable {
    /// Machines that began within this time of each other count as having started together.
    private static let tolerance: Duration = .seconds(60)

    /// Since when it has run as the node, or has run the node's tasks.
    let since: Timestamp
    /// It does not have the address that the node joined with.
    let hasMoved: Bool
    /// Random. A machine that reaches itself finds its own.
    let number: UInt64

    package init(since: Timestamp, hasMoved: Bool, number: UInt64) {
        (self.since, self.hasMoved, self.number) = (since, hasMoved, number)
    }

    /// The machine that has served longer has the newer data.
    package func yields(to other: IdentityClaim) -> Bool {
        guard number != other.number else { return false }
        let areClose: Bool = since <= other.since + Self.tolerance && other.since <= since + Self.tolerance
        if areClose, hasMoved != other.hasMoved { return hasMoved }
        return (other.since, other.number) < (since, number)
    }
}
