package import SwarmCore

/// The name that this swarm gives to a peered one. It is the last label of `SERVICE.PEER`.
package enum PeerName {
    /// In `export`, it stands for all peers.
    package static let all: String = "*"

    package static func check(_ name: String) throws(SwarmError) {
        let shown: String = String(name.prefix(100)).debugDescription
        // `export: true` must not pass for an export to a peer of that name.
        guard name != "true", name != "false" else {
            throw SwarmError(.invalidArgument, "\(shown) cannot be the name of a peer")
        }
        guard (try? NameRule.checkService(name)) != nil, name == name.lowercased() else {
            throw SwarmError(
                .invalidArgument,
                "invalid peer name \(shown): use up to 63 lower-case letters and digits, with - or _ between them")
        }
    }
}

extension OptionType where Value == [String] {
    static func peerNames(maximum: Int, allowsAll: Bool) -> Self {
        let expectation: String = "1 to \(maximum) names of peers, joined by commas" + (allowsAll ? ", or *" : "")
        return OptionType(
            syntax: OptionSyntax(name: "list", expectation: expectation, form: .list),
            format: { $0.joined(separator: ",") },
            convert: { text in
                let names: [String] = text.split(separator: ",").map {
                    $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                }
                for name in names where !allowsAll || name != PeerName.all { try PeerName.check(name) }
                return (1...maximum).contains(names.count) ? names : nil
            })
    }
}

/// One item of `peer.share`, such as `west:20%`.
package struct PeerShare: Sendable, Hashable, LosslessStringConvertible {
    package let peer: String
    package let share: Share

    package init?(_ text: String) {
        let parts: [String] = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, (try? PeerName.check(parts[0])) != nil, let share = Share(parts[1]) else { return nil }
        (peer, self.share) = (parts[0], share)
    }

    package var description: String { "\(peer):\(share)" }

    static func problems(of options: ServiceOptions) -> [String] {
        let shares: [PeerShare] = options.peerShare
        guard !shares.isEmpty else { return [] }
        let total: Int = shares.reduce(0) { $0 + $1.share.hundredths }
        let hasFaults: Bool = options.faultReset != .zero || options.faultDrop != .zero
        let bypass: String = "the peers' connections would bypass it. Remove one of them"
        let cases: [(Bool, String)] = [
            (Set(shares.map(\.peer)).count < shares.count, "names a peer twice. Give each peer one share"),
            (total > Share.all.hundredths, "adds up to more than 100%. Lower a share"),
            (options.hasPrimaryProbe, "cannot be used with primary.*: writes would go to two databases. Remove it"),
            (options.lbPolicy == .sourceHash, "cannot be used with lb.policy=source-hash: " + bypass),
            (options.lbRateLimit != nil, "cannot be used with lb.rate-limit: " + bypass),
            (hasFaults, "cannot be used with fault.*: " + bypass),
        ]
        return cases.filter(\.0).map { "\(ServiceOptionTable.prefix)peer.share \($0.1)" }
    }
}
