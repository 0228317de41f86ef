import SwarmCore

/// Parses the output of `iptables-save -t filter`.
package enum IPTablesListing {
    /// Returns nil if the listing has no chains. `command` is the program that changes these rules, and
    /// `ipset` returns the output of `ipset save` for the set of that name.
    package static func parse(_ text: String, command: String, ipset: (String) -> String? = { _ in nil }) -> Firewall? {
        var firewall = Firewall(tool: .iptables(command: command))
        var sets: [String: NumberSet?] = [:]
        for line in text.split(separator: "\n") {
            let words = words(of: line)
            guard words.count > 1 else { continue }
            if line.hasPrefix(":") {
                let name = String(words[0].dropFirst())
                let hook: Firewall.Hook? = ["INPUT": .input, "FORWARD": .forward, "OUTPUT": .output][name]
                firewall.chains[name] = Firewall.Chain(hook: hook, dropsByDefault: words[1] == "DROP")
            } else if words[0] == "-A" {
                if let name = words.drop(while: { $0 != "--match-set" }).dropFirst().first, sets[name] == nil {
                    sets[name] = .some(ipset(name).flatMap(addresses))
                    firewall.hasVolatileSets = true
                }
                if let rule = rule(words.dropFirst(2), sets) { firewall.chains[words[1]]?.rules.append(rule) }
            }
        }
        return firewall.chains.isEmpty ? nil : firewall
    }

    /// Splits at spaces. A quoted word keeps its first quotation mark, so that a comment is never read as an option.
    private static func words(of line: Substring) -> [String] {
        var words = [""]
        var (isQuoted, isEscaped) = (false, false)
        for character in line {
            if character == " ", !isQuoted {
                words.append("")
                continue
            }
            if character == "\"", !isEscaped { isQuoted.toggle() }
            isEscaped = character == "\\" && !isEscaped
            words[words.count - 1].append(character)
        }
        return words.filter { !$0.isEmpty }
    }

    /// Nil unless the set holds only addresses or subnets.
    private static func addresses(inSet listing: String) -> NumberSet? {
        let lines = listing.split(separator: "\n").map { $0.split(separator: " ") }.filter { $0.count > 2 }
        guard let type = lines.first?[2], ["hash:ip", "hash:net", "bitmap:ip"].contains(type),
            lines.first?.contains("netmask") == false
        else { return nil }
        func elements(isExcepted: Bool) -> NumberSet {
            NumberSet(
                joining: lines.dropFirst().filter { $0.contains("nomatch") == isExcepted }
                    .compactMap { NumberSet(addresses: $0[2]) })
        }
        return elements(isExcepted: false).subtracting(elements(isExcepted: true))
    }

    private static func rule(_ words: ArraySlice<String>, _ sets: [String: NumberSet?]) -> Firewall.Rule? {
        var rest = words
        var module = ""
        var matches: [Firewall.Match] = []
        while var option = rest.popFirst() {
            let isNegated = option == "!"
            if isNegated { option = rest.popFirst() ?? "" }
            let values = rest.prefix { !$0.hasPrefix("-") && $0 != "!" }
            rest = rest.dropFirst(values.count)
            let value = values.first ?? ""
            if option == "-j" || option == "-g" {
                return Firewall.Rule(matches: matches, verdict: option == "-g" ? .goto(value) : verdict(value))
            }
            if option == "-m" { module = value }
            let match: Firewall.Match =
                switch module {
                case "limit", "hashlimit", "connlimit": .rate
                case "recent" where words.contains("--set"): .constant(true)
                case "recent" where words.contains("--hitcount"): .rate
                case "set" where option == "--match-set": match(sets[value] ?? nil, values.last)
                default: match(option, value, values.last ?? "")
                }
            matches.append(isNegated ? .not(match) : match)
        }
        return nil
    }

    private static func verdict(_ target: String) -> Firewall.Verdict {
        switch target {
        case "ACCEPT", "NFQUEUE": .accept
        case "DROP", "REJECT": .drop
        case "RETURN": .return
        // Targets such as LOG name no chain, and act like an empty one.
        default: .jump(target)
        }
    }

    private static func match(_ set: NumberSet?, _ side: String?) -> Firewall.Match {
        guard let set, side == "src" || side == "dst" else { return .unknown }
        return .numbers(side == "src" ? .source : .destination, set)
    }

    /// `last` is the second value of an option that has two.
    private static func match(_ option: String, _ value: String, _ last: String) -> Firewall.Match {
        let items = value.split(separator: ",").map(String.init)
        let interface = value.hasSuffix("+") ? String(value.dropLast()) + "*" : value
        switch option {
        case "-m", "--comment": return .constant(true)
        case "-p", "--ctproto": return .transport([Firewall.transport(named: value)])
        case "-s", "--src-range", "--ctorigsrc": return match(NumberSet(addresses: value), "src")
        case "-d", "--dst-range": return match(NumberSet(addresses: value), "dst")
        case "--ctorigdst": return NumberSet(addresses: value).map { .originalDestination($0) } ?? .unknown
        case "-i": return .input([interface])
        case "-o": return .output([interface])
        case "--ctstate", "--state": return .state(Set(items.map { $0.lowercased() }))
        case "--ctdir": return .constant(value == "ORIGINAL")
        case "--dport", "--dports", "--ctorigdstport": return .port(ports(items))
        case "--sport", "--sports": return .sourcePort(ports(items))
        case "--dst-type": return .destinationType(Set(items.map { $0.lowercased() }))
        case "--pkt-type": return .constant(value == "unicast")
        // A connection's first packet has only the flag SYN, and is neither a later fragment nor source-routed.
        case "--tcp-flags": return .constant(last == (items.contains("SYN") ? "SYN" : "NONE"))
        case "-f", "--rt-type": return .constant(false)
        default: return .unknown
        }
    }

    private static func ports(_ items: [String]) -> [ClosedRange<UInt16>] {
        items.compactMap { item in
            let bounds = item.split(separator: ":").compactMap { UInt16($0) }
            guard let first = bounds.first, let last = bounds.last, first <= last else { return nil }
            return first...last
        }
    }
}
