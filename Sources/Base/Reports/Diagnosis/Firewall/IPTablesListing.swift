import SwarmCore

/// Parses the output of `iptables-save -t filter`.
package enum IPTablesListing {
    /// Returns nil if the listing has no chains. `command` is the program that changes these rules.
    package static func parse(_ text: String, command: String) -> Firewall? {
        var firewall = Firewall(tool: .iptables(command: command))
        for line in text.split(separator: "\n") {
            let words = words(of: line)
            guard words.count > 1 else { continue }
            if line.hasPrefix(":") {
                let name = String(words[0].dropFirst())
                let hook: Firewall.Hook? = ["INPUT": .input, "FORWARD": .forward, "OUTPUT": .output][name]
                firewall.chains[name] = Firewall.Chain(hook: hook, dropsByDefault: words[1] == "DROP")
            } else if words[0] == "-A", let rule = rule(words.dropFirst(2)) {
                firewall.chains[words[1]]?.rules.append(rule)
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

    private static func rule(_ words: ArraySlice<String>) -> Firewall.Rule? {
        var rest = words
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
            let match = match(option, value)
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

    private static func match(_ option: String, _ value: String) -> Firewall.Match {
        let items = value.split(separator: ",").map(String.init)
        let interface = value.hasSuffix("+") ? String(value.dropLast()) + "*" : value
        switch option {
        case "-m", "--comment": return .constant(true)
        case "-p": return .transport([value])
        case "-s": return .source(items.compactMap { IPv4Subnet($0) })
        case "-i": return .input([interface])
        case "-o": return .output([interface])
        case "--ctstate", "--state": return .state(Set(items.map { $0.lowercased() }))
        case "--dport", "--dports":
            return .port(
                items.compactMap { item in
                    let bounds = item.split(separator: ":").compactMap { UInt16($0) }
                    guard let first = bounds.first, let last = bounds.last, first <= last else { return nil }
                    return first...last
                })
        default: return .unknown
        }
    }
}
