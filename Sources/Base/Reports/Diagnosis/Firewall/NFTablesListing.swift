import SwarmCore

/// The output of `nft --json list ...`, as described in libnftables-json(5).
package struct NFTablesListing: Sendable {
    private var nftables: [JSONValue]

    package init?(_ text: String) {
        guard case .array(let items)? = (try? JSONValue(parsing: Array(text.utf8)))?["nftables"] else { return nil }
        nftables = items
    }

    /// The family and name of each table that can filter IP packets of the host, except swarmd's own.
    package var tables: [(family: String, name: String)] {
        nftables.compactMap { item in
            guard let table = item["table"], let family = table["family"]?.text, let name = table["name"]?.text,
                ["ip", "ip6", "inet"].contains(family), name != "swarmd", !name.hasPrefix("swarmd_"),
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
                // Sets that rules fill have a size.
                if set["size"] != nil || set["flags"]?.items.contains("timeout") == true {
                    firewall.hasVolatileSets = true
                }
            } else if let chain = item["chain"], let name = chain["name"]?.text {
                firewall.chains[name] = Firewall.Chain(
                    hook: chain["hook"]?.text.flatMap { Firewall.Hook(rawValue: $0) },
                    priority: chain["prio"]?.integer.map { Int(clamping: $0) } ?? 0,
                    dropsByDefault: chain["policy"]?.text == "drop")
            }
        }
        for rule in nftables.compactMap({ $0["rule"] }) {
            firewall.chains[rule["chain"]?.text ?? ""]?.rules += Self.rules(rule["expr"]?.items ?? [], sets)
        }
        return firewall
    }

    /// One rule, or one for each entry of a verdict map or of a set of concatenations.
    private static func rules(_ statements: [JSONValue], _ sets: [String: [JSONValue]]) -> [Firewall.Rule] {
        func elements(_ value: JSONValue?) -> [JSONValue] {
            value?.text.flatMap { sets[$0] } ?? (value?["set"] ?? value)?.items ?? []
        }
        var alternatives: [[Firewall.Match]] = [[]]
        func narrowed(by more: [[Firewall.Match]]) -> [[Firewall.Match]] {
            alternatives.flatMap { conditions in more.map { conditions + $0 } }
        }
        for statement in statements {
            if let verdict = verdict(statement) { return alternatives.map { .init(matches: $0, verdict: verdict) } }
            if let map = statement["vmap"] {
                return elements(map["data"]).flatMap { entry -> [Firewall.Rule] in
                    guard let key = entry.items.first, let verdict = entry.items.last.flatMap({ Self.verdict($0) })
                    else { return [] }
                    return narrowed(by: NFTablesMatch(map["key"], "==", elements(key)).alternatives).map {
                        Firewall.Rule(matches: $0, verdict: verdict)
                    }
                }
            }
            if let match = statement["match"] {
                alternatives = narrowed(
                    by: NFTablesMatch(match["left"], match["op"]?.text ?? "", elements(match["right"])).alternatives)
            } else if ["limit", "meter", "ct count", "quota"].contains(where: { statement[$0] != nil })
                || statement["set"]?["stmt"] != nil
            {
                alternatives = narrowed(by: [[.rate]])
            } else if !["counter", "log", "mangle", "set"].contains(where: { statement[$0] != nil }) {
                alternatives = narrowed(by: [[.unknown]])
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
}
