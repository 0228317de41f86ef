import LoadBalancer
import SwarmCore

/// The output of nftables' `list` commands.
struct RulesetListing {
    static let transports: [TransportProtocol] = [.tcp, .udp, .sctp]

    /// By table and then by head, such as `set open_ports`: the lines of the body.
    private let tables: [String: [String: [Substring]]]

    init(_ listing: String) { tables = KernelBalancers.blocks(of: listing) }

    func hasTable(_ name: String) -> Bool { tables[name] != nil }

    /// The lines of a chain: one for each rule, and one more for a base chain.
    func lineCount(ofChain name: String, in table: String) -> Int { tables[table]?["chain " + name]?.count ?? 0 }

    /// The words of each element of all sets and maps of a table.
    func elements(in table: String) -> [[String]] {
        (tables[table] ?? [:]).keys.sorted().flatMap { elements(of: $0, in: table) }
    }

    /// `head` is the kind and the name, such as `map lists4`.
    func elements(of head: String, in table: String) -> [[String]] {
        guard !head.hasPrefix("chain ") else { return [] }
        let body = (tables[table]?[head] ?? []).joined(separator: " ").drop { $0 != "{" }.dropFirst()
        return body.prefix { $0 != "}" }.split(separator: ",").map(Self.words)
    }

    /// Marks, class identifiers and protocols become decimal numbers, as ``RuleElement`` writes them.
    static func words(_ text: some StringProtocol) -> [String] {
        text.split(whereSeparator: \.isWhitespace).map { word in
            if word.hasPrefix("0x"), let number = UInt32(word.dropFirst(2), radix: 16) { return String(number) }
            if let transport = transports.first(where: { $0.rawValue == word }) { return String(transport.number) }
            let halves = word.split(separator: ":", omittingEmptySubsequences: false).map { UInt32($0, radix: 16) }
            guard halves.count == 2, let major = halves[0], let minor = halves[1] else { return String(word) }
            return String(major << 16 | minor)
        }
    }

    /// The parts of an element's concatenated key.
    static func key(of words: [String]) -> [String] {
        var parts = Array(words.prefix(1))
        while words.count > 2 * parts.count, words[2 * parts.count - 1] == "." { parts.append(words[2 * parts.count]) }
        return parts
    }
}
