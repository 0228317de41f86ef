import SwarmCore

/// Reads one comparison of an nftables rule.
struct NFTablesMatch {
    private let left: JSONValue?
    private let values: [JSONValue]
    private let operation: String

    /// `elements` are the values on the right side, or those of its set.
    init(_ left: JSONValue?, _ operation: String, _ elements: [JSONValue]) {
        (self.left, self.operation, values) = (left, operation, elements.map { $0["elem"]?["val"] ?? $0 })
    }

    /// The packet matches if it meets all conditions of one alternative.
    var alternatives: [[Firewall.Match]] {
        guard let fields = left?["concat"]?.elements else { return [conditions] }
        guard operation == "==", values.allSatisfy({ $0["concat"]?.elements.count == fields.count }) else {
            return [[.unknown]]
        }
        return values.map { value in
            zip(fields, value["concat"]?.elements ?? []).flatMap { NFTablesMatch($0, "==", [$1]).conditions }
        }
    }

    private var words: [String] { values.compactMap(\.text) }

    /// Without its mask.
    private var subject: JSONValue? { left?["&"]?.elements.first ?? left }
    private var field: String? { (subject?["payload"]?["field"] ?? (subject?["meta"] ?? subject?["ct"])?["key"])?.text }

    /// A field of a header also requires that the packet has that header.
    private var conditions: [Firewall.Match] {
        let compared: Firewall.Match = operation == "!=" ? .not(match) : match
        let tracked = subject?["ct"]?["key"]?.text?.split(separator: " ").dropLast().first.map(String.init)
        switch subject?["payload"]?["protocol"]?.text ?? tracked {
        case nil, "th", "ether": return [compared]
        case "ip": return [.family(isIPv6: false), compared]
        case "ip6": return [.family(isIPv6: true), compared]
        case let header?: return [.transport([header]), compared]
        }
    }

    private var match: Firewall.Match {
        if field == "flags", subject?["payload"]?["protocol"]?.text == "tcp" { return tcpFlags }
        guard left?["&"] == nil, left?["ct"]?["dir"]?.text != "reply" else { return .unknown }
        if ["dport", "proto-dst"].contains(field) { return ports.map { .port($0) } ?? .unknown }
        if ["sport", "proto-src"].contains(field) { return ports.map { .sourcePort($0) } ?? .unknown }
        guard ["==", "!=", "in"].contains(operation) else { return .unknown }
        if let route = left?["fib"] {
            let isDestinationType = route["result"]?.text == "type" && route["flags"]?.items.first == "daddr"
            return isDestinationType ? .destinationType(Set(words)) : .unknown
        }
        switch field {
        case "protocol" where left?["meta"] != nil: return family(ipv4: "ip", ipv6: "ip6")
        case "nfproto": return family(ipv4: "ipv4", ipv6: "ipv6")
        case "l4proto", "protocol", "nexthdr":
            return .transport(Set(values.map { Firewall.transport(named: $0.text ?? $0.compact) }))
        case "iif", "iifname": return .input(words)
        case "oif", "oifname": return .output(words)
        case "state", "status": return .state(Set(words))
        case "direction": return .constant(words.contains("original"))
        case "pkttype": return .constant(words.contains("host") || words.contains("unicast"))
        case "saddr", "ip saddr", "ip6 saddr": return addresses.map { .numbers(.source, $0) } ?? .unknown
        case "ip daddr", "ip6 daddr": return addresses.map { .originalDestination($0) } ?? .unknown
        case "daddr": return addresses.map { .numbers(.destination, $0) } ?? .unknown
        default: return .unknown
        }
    }

    private func family(ipv4: String, ipv6: String) -> Firewall.Match {
        let hasIPv6 = words.contains(ipv6)
        return words.contains(ipv4) == hasIPv6 ? .constant(hasIPv6) : .family(isIPv6: hasIPv6)
    }

    /// A connection's first packet has only the flag SYN.
    private var tcpFlags: Firewall.Match {
        func names(_ value: JSONValue) -> [String] {
            value.text.map { [$0] } ?? (value["|"] ?? value).elements.flatMap(names)
        }
        guard values.allSatisfy({ $0.integer ?? 0 == 0 }) else { return .unknown }
        guard operation != "in" else { return .constant(values.flatMap(names).contains("syn")) }
        guard values.count == 1 || !words.contains("syn") else { return .unknown }
        let isSeen = left?["&"]?.elements.last.map { names($0).contains("syn") } ?? true
        return .constant(values.contains { names($0) == (isSeen ? ["syn"] : []) })
    }

    private var ports: [ClosedRange<UInt16>]? {
        let ranges: [ClosedRange<UInt16>] = values.compactMap { value in
            let bounds = (value["range"] ?? value).items.compactMap { $0.integer.flatMap { UInt16(exactly: $0) } }
            guard let first = bounds.first, let last = bounds.last, first <= last else { return nil }
            switch operation {
            case "<": return first == 0 ? nil : 0...(first - 1)
            case "<=": return 0...first
            case ">": return first == .max ? nil : (first + 1)...UInt16.max
            case ">=": return first...UInt16.max
            default: return first...last
            }
        }
        return ranges.count == values.count ? ranges : nil
    }

    private var addresses: NumberSet? {
        let sets: [NumberSet] = values.compactMap { value in
            if let address = value["prefix"]?["addr"]?.text, let length = value["prefix"]?["len"]?.integer {
                return NumberSet(addresses: "\(address)/\(length)")
            }
            return NumberSet(addresses: (value["range"] ?? value).items.compactMap(\.text).joined(separator: "-"))
        }
        return sets.count == values.count ? NumberSet(joining: sets) : nil
    }
}

extension JSONValue {
    /// The elements of an array; any other value stands for an array of itself.
    var items: [JSONValue] { if case .array(let items) = self { items } else { [self] } }
}
