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
