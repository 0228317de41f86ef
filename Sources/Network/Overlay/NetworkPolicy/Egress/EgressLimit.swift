import SwarmCore

/// The egress lists of one container, as text. A packet must pass both, and an unreadable list passes nothing.
package struct EgressLimit: Sendable, Equatable {
    let identity: PolicyIdentity
    let own: String?
    let ceiling: String?

    package init?(of identity: PolicyIdentity, own: String?, ceiling: String?) {
        guard own != nil || ceiling != nil else { return nil }
        (self.identity, self.own, self.ceiling) = (identity, own, ceiling)
    }

    package func allowsPeers(port: UInt16) -> Bool {
        guard let wanted = try? EgressRule("peers:\(port)") else { return false }
        return [own, ceiling].compactMap(\.self).allSatisfy { wanted.isWithin((try? EgressRule.list($0)) ?? []) }
    }

    /// A valid list has that word only as a whole.
    package var allowsNothing: Bool {
        [own, ceiling].contains { $0?.drop { $0.isWhitespace || $0 == "," }.hasPrefix(EgressRule.nobody) == true }
    }
}
