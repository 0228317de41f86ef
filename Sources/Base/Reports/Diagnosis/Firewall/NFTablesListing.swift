import SwarmCore

/// The output of `nft --json list ...`, as described in libnftables-json(5).
package struct NFTablesListing: Sendable {
    private var nftables: [JSONValue]

    package init?(_ text: String) {
        guard case .array(let items)? = (try? JSONValue(parsing: Array(text.utf8)))?["nftables"] else { return nil }
        nftables = items
    }

    /// The family and name of each table that can filter IPv4 packets of the host, except swarmd's own.
    package var tables: [(family: String, name: String)] {
        nftables.compactMap { item in
            guard let table = item["table"], let family = table["family"]?.text, let name = table["name"]?.text,
                family == "ip" || family == "inet" && name != "swarmd",
                table["flags"]?.items.contains(where: { $0.text == "dormant" }) != true
            else { return nil }
            return (family, name)
        }
    }

    /// The rules of a listing of one table.
    package var firewall: Firewall? {
        guard let (family, table) = tables.first else { return nil }
        var firewall = Firewall(tool: .nftables(family: family, table: table))
        var sets: [String: [JSONValue]] = [:]
        for item in nftables {
            if let set = item["set"] ?? item["map"], let name = set["name"]?.text {
                sets["@" + name] = set["elem"]?.items ?? []
            } else if let chain = item["chain"], let name = chain["name"]?.text {
                firewall.chains[name] = Firewall.Chain(
                    hook: chain["hook"]?.text.flatMap { Firewall.Hook(rawValue: $0) },
                    dropsByDefault: chain["policy"]?.text == "drop")
            }
        }
        for rule in nftables.compactMap({ $0["rule"] }) {
            firewall.chains[rule["chain"]?.text ?? ""]?.rules += Self.rules(rule["expr"]?.items ?? [], sets)
        }
        return firewall
    }

    /// One rule, or one for each entry of a verdict map.
    private static func rules(_ statements: [JSONValue], _ sets: [String: [JSONValue]]) -> [Firewall.Rule] {
        func elements(_ value: JSONValue?) -> [JSONValue] {
            value?.text.flatMap { sets[$0] } ?? (value?["set"] ?? value)?.items ?? []
        }
        var conditions: [Firewall.Match] = []
        for statement in statements {
            if let verdict = verdict(statement) { return [Firewall.Rule(matches: conditions, verdict: verdict)] }
            if let map = statement["vmap"] {
                return elements(map["data"]).compactMap { entry in
                    guard let key = entry.items.first, let verdict = entry.items.last.flatMap({ Self.verdict($0) })
                    else { return nil }
                    return Firewall.Rule(
                        matches: conditions + matches(map["key"], elements(key), "=="), verdict: verdict)
                }
            }
            if let match = statement["match"] {
                conditions += matches(match["left"], elements(match["right"]), match["op"]?.text ?? "")
            } else if !["counter", "log", "mangle"].contains(where: { statement[$0] != nil }) {
                conditions.append(.unknown)
            }
        }
        return []
    }

    private static func verdict(_ statement: JSONValue) -> Firewall.Verdict? {
        if statement["accept"] != nil || statement["queue"] != nil { return .accept }
        if statement["drop"] != nil || statement["reject"] != nil { return .drop }
        if statement["return"] != nil { return .return }
        if let target = statement["jump"]?["target"]?.text { return .jump(target) }
        return statement["goto"]?["target"]?.text.map { .goto($0) }
    }

    private static func matches(_ left: JSONValue?, _ elements: [JSONValue], _ operation: String) -> [Firewall.Match] {
        let header = left?["payload"]?["protocol"]?.text
        let field = left?["payload"]?["field"] ?? left?["meta"]?["key"] ?? left?["ct"]?["key"]
        let values = elements.map { $0["elem"]?["val"] ?? $0 }
        let words = values.compactMap(\.text)
        let match: Firewall.Match
        switch field?.text {
        case "l4proto": match = .transport(Set(words))
        case "protocol" where header == "ip": match = .transport(Set(words))
        case "nfproto": match = .constant(words.contains("ipv4"))
        case "iif", "iifname": match = .input(words)
        case "oif", "oifname": match = .output(words)
        case "state", "status": match = .state(Set(words))
        case "dport":
            let ranges = values.compactMap(\.ports)
            match = ranges.count == values.count ? .port(ranges) : .unknown
        case "saddr" where header == "ip":
            let subnets = values.compactMap(\.subnet)
            match = subnets.count == values.count ? .source(subnets) : .unknown
        default: match = .unknown
        }
        let compared: Firewall.Match =
            operation == "!=" ? .not(match) : ["==", "in"].contains(operation) ? match : .unknown
        // A field of a header also requires that the packet has that header.
        guard let header, !["ip", "th", "ether"].contains(header) else { return [compared] }
        return [.transport([header]), compared]
    }
}

extension JSONValue {
    /// The elements of an array; any other value stands for an array of itself.
    fileprivate var items: [JSONValue] { if case .array(let items) = self { items } else { [self] } }

    fileprivate var ports: ClosedRange<UInt16>? {
        let bounds = (self["range"] ?? self).items.compactMap { $0.integer.flatMap { UInt16(exactly: $0) } }
        guard let first = bounds.first, let last = bounds.last, first <= last else { return nil }
        return first...last
    }

    fileprivate var subnet: IPv4Subnet? {
        guard let address = (self["prefix"]?["addr"] ?? self).text else { return nil }
        return IPv4Subnet("\(address)/\(self["prefix"]?["len"]?.integer ?? 32)")
    }
}
