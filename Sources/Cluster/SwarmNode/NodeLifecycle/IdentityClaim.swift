package import SwarmCore

/// What a machine says for itself when two run as one node. Both compare the same two claims, so exactly one gives up.
package struct IdentityClaim: Sendable, Equatable, Codable {
    /// Machines that began within this time of each other count as having started together.
    private static let tolerance: Duration = .seconds(60)

    /// Since when the swarm has known it as the node, or it has run the node's tasks.
    package var since: Timestamp
    /// Until when its disk had served as the node before this start. Nil if that is unknown.
    let servedUntil: Timestamp?
    /// It does not have the address that the node joined with.
    let hasMoved: Bool
    /// Random. A machine that reaches itself finds its own.
    package let number: UInt64

    package init(since: Timestamp, servedUntil: Timestamp?, hasMoved: Bool, number: UInt64) {
        (self.since, self.servedUntil, self.hasMoved, self.number) = (since, servedUntil, hasMoved, number)
    }

    /// Of two that started together, the older disk gives up, and then the new address. Otherwise the later one does.
    package func yields(to other: IdentityClaim) -> Bool {
        guard number != other.number, !other.hasOlderDisk(than: self) else { return false }
        if hasOlderDisk(than: other) { return true }
        if startedWith(other), hasMoved != other.hasMoved { return hasMoved }
        return (other.since, other.number) < (since, number)
    }

    package func hasOlderDisk(than other: IdentityClaim) -> Bool {
        guard startedWith(other), let newer = other.servedUntil else { return false }
        // A disk that served after this machine's start is a copy of the running machine.
        return servedUntil ?? .zero < newer && newer < since
    }

    private func startedWith(_ other: IdentityClaim) -> Bool {
        since <= other.since + Self.tolerance && other.since <= since + Self.tolerance
    }
}
