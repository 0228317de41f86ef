package import SwarmCore

/// The IPv4 backends that a network's rules really lead to, read from the output of `nft list ruleset`.
///
/// Canaries are included, and so are stable tasks whose share is zero. What has no backend is absent.
package struct KernelBalancers: Sendable, Equatable {
    package var virtualIPs: [IPv4Address: Set<IPv4Address>] = [:]
    /// By the port on the uplink, which for an ingress port is the published one.
    package var ports: [PublishedPort.Key: Set<IPv4Address>] = [:]

    package init(listing: String) {
        let tables: [String: [String: [Substring]]] = Self.blocks(of: listing)
        readVirtualIPs(tables[BalancerTable.tableName] ?? [:])
        readPorts(tables[GatewayTable.tableName] ?? [:])
    }

    private mutating func readVirtualIPs(_ table: [String: [Substring]]) {
        guard Self.words(table["chain pre"]).contains("@svc4") else { return }
        var slots: [[UInt32]: IPv4Address] = [:]
        for words in Self.elements(table["map be4"]) where words.count == 5 {
            slots[[words[0], words[2]].compactMap(Self.number)] = IPv4Address(String(words[4]))
        }
        for words in Self.elements(table["map svc4"]) where words.count == 3 {
            guard let address = IPv4Address(String(words[0])), let mark = Self.number(words[2]) else { continue }
            let backends: [IPv4Address] = (0..<mark >> 20).compactMap { slots[[mark & 0xfffff, $0]] }
            if !backends.isEmpty { virtualIPs[address] = Set(backends) }
        }
        for words in Self.elements(table["map policies4"]) where words.count == 4 {
            let backends: Set<IPv4Address> = Self.backends(ofChain: words[3], in: table)
            if let address = IPv4Address(String(words[0])), !backends.isEmpty { virtualIPs[address] = backends }
        }
    }

    private mutating func readPorts(_ table: [String: [Substring]]) {
        guard Self.words(table["chain pre"]).contains("@ports") else { return }
        var known: [Substring: Set<IPv4Address>] = [:]
        for words in Self.elements(table["map ports"]) where words.count == 6 {
            // Without /etc/protocols, nft prints numbers.
            let transport: TransportProtocol? = [.tcp, .udp, .sctp].first {
                words[0] == $0.rawValue || words[0] == String($0.number)
            }
            guard let transport, let port = UInt16(words[2]) else { continue }
            let backends: Set<IPv4Address> = known[words[5]] ?? Self.backends(ofChain: words[5], in: table)
            known[words[5]] = backends
            if !backends.isEmpty { ports[.init(transport: transport, port: port)] = backends }
        }
    }

    private static func backends(ofChain name: Substring, in table: [String: [Substring]]) -> Set<IPv4Address> {
        var lines: [Substring] = ["", "_stable", "_canary"].flatMap { table["chain \(name)\($0)"] ?? [] }
        for word in Self.words(lines) where word.hasPrefix("@\(name)_") {
            lines += table["map \(word.dropFirst().prefix { $0 != ":" })"] ?? []
        }
        let words: Set<Substring> = Set(lines.flatMap { $0.split { !$0.isNumber && $0 != "." } })
        return Set(words.compactMap { IPv4Address(String($0)) })
    }

    /// By table and then by head, such as `map ports`: the lines of the body.
    package static func blocks(of listing: String) -> [String: [String: [Substring]]] {
        var tables: [String: [String: [Substring]]] = [:]
        var (table, head): (String, String) = ("", "")
        for line in listing.split(separator: "\n") {
            let indentation: Int = line.prefix { $0 == "\t" }.count
            let words: [Substring] = indentation < 2 ? line.split(whereSeparator: \.isWhitespace) : []
            switch indentation {
            case 0: table = words.dropFirst().prefix(2).joined(separator: " ")
            case 1: head = words.prefix(2).joined(separator: " ")
            default: tables[table, default: [:]][head, default: []].append(line)
            }
        }
        return tables
    }

    private static func words(_ lines: [Substring]?) -> [Substring] {
        (lines ?? []).flatMap { $0.split(whereSeparator: \.isWhitespace) }
    }

    /// The words of each element of a map.
    private static func elements(_ lines: [Substring]?) -> [[Substring]] {
        (lines ?? []).joined(separator: " ").drop { $0 != "{" }.dropFirst().prefix { $0 != "}" }
            .split(separator: ",").map { $0.split(whereSeparator: \.isWhitespace) }
    }

    private static func number(_ word: Substring) -> UInt32? {
        word.hasPrefix("0x") ? UInt32(word.dropFirst(2), radix: 16) : UInt32(word)
    }
}
