package import SwarmCore

/// One item of `allow.from`: `SOURCE[@PEER][:PORT[-PORT][/PROTOCOL]]`.
package struct AllowRule: Sendable, Hashable, CustomStringConvertible {
    package enum Stack: Sendable, Hashable {
        /// The stack of the service that has the rule. For a service outside stacks, it is `unstacked`.
        case own
        case named(String)
        /// The services that belong to no stack.
        case unstacked
    }

    package enum Source: Sendable, Hashable {
        /// `*`, which includes standalone containers.
        case anybody
        /// `STACK/*`, `./*` or `/*`.
        case stack(Stack)
        /// `NAME`, `STACK/NAME` or `/NAME`.
        case service(String, in: Stack)
    }

    package struct Ports: Sendable, Hashable {
        package let range: ClosedRange<UInt16>
        /// `tcp`, `udp` or `sctp`.
        package let transport: String
    }

    package static let label = ServiceOptionTable.prefix + "allow.from"
    package static let maximumCount = 2000
    /// The kernel tries ranges one by one, and finds single ports by hash.
    package static let maximumRanges = 32
    /// The whole value of a list without rules.
    static let nobody = "none"

    package let source: Source
    /// The peered swarm in which the source runs; nil is this swarm.
    package let peer: String?
    /// Nil allows every port and every protocol.
    package let ports: Ports?

    package init(_ text: String) throws(SwarmError) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let shown = String(text.prefix(100)).debugDescription
        let names = parts[0].split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        peer = names.count > 1 ? String(names[1]) : nil
        if let peer { try PeerName.check(peer) }
        guard let source = Self.source(names[0]) else {
            throw SwarmError(.invalidArgument, "the source of \(shown) is not SERVICE, STACK/SERVICE, STACK/* or *")
        }
        self.source = source
        ports = parts.count > 1 ? Self.ports(parts[1]) : nil
        guard parts.count == 1 || ports != nil else {
            throw SwarmError(
                .invalidArgument, "the port of \(shown) is not like 80, 53/udp or 8000-8100, from 1 to 65535")
        }
    }

    package var description: String {
        var name: String =
            switch source {
            case .anybody: "*"
            case .stack(let stack): Self.prefix(stack) + "*"
            case .service(let name, .own) where name != Self.nobody: name
            case .service(let name, let stack): Self.prefix(stack) + name
            }
        if let peer { name += "@" + peer }
        guard let ports else { return name }
        let last = ports.range.count > 1 ? "-\(ports.range.upperBound)" : ""
        return "\(name):\(ports.range.lowerBound)\(last)" + (ports.transport == "tcp" ? "" : "/\(ports.transport)")
    }

    /// Reads the value of the label. `none` is the empty list.
    package static func list(_ text: String) throws(SwarmError) -> [AllowRule] {
        let items = text.split(separator: ",").map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
        guard items != [nobody] else { return [] }
        guard !items.isEmpty else { throw SwarmError(.invalidArgument, "the list is empty") }
        guard items.count <= maximumCount else {
            throw SwarmError(.invalidArgument, "there are more than \(maximumCount) rules")
        }
        guard !items.contains(nobody) else {
            throw SwarmError(.invalidArgument, "none must stand alone; write ./none for a service of that name")
        }
        let rules = try items.map { item throws(SwarmError) in try AllowRule(item) }
        guard rules.count(where: { $0.ports?.range.count ?? 1 > 1 }) <= maximumRanges else {
            throw SwarmError(.invalidArgument, "more than \(maximumRanges) rules have a range of ports")
        }
        return rules
    }

    private static func prefix(_ stack: Stack) -> String {
        switch stack {
        case .own: "./"
        case .named(let name): name + "/"
        case .unstacked: "/"
        }
    }

    private static func source(_ text: Substring) -> Source? {
        guard text != "*" else { return .anybody }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2, let name = parts.last else { return nil }
        var stack = Stack.own
        if parts.count == 2, parts[0] != "." {
            guard parts[0].isEmpty || (try? NameRule.checkFile(parts[0])) != nil else { return nil }
            stack = parts[0].isEmpty ? .unstacked : .named(parts[0])
        }
        guard name != "*" else { return .stack(stack) }
        return (try? NameRule.checkService(name)) == nil ? nil : .service(name, in: stack)
    }

    private static func ports(_ text: Substring) -> Ports? {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        let transport = parts.count > 1 ? String(parts[1]) : "tcp"
        let bounds = parts[0].split(separator: "-", omittingEmptySubsequences: false).map { UInt16($0) ?? 0 }
        guard parts.count <= 2, ["tcp", "udp", "sctp"].contains(transport), bounds.count <= 2,
            let first = bounds.first, let last = bounds.last, first > 0, first <= last
        else { return nil }
        return Ports(range: first...last, transport: transport)
    }
}

extension OptionType where Value == [AllowRule] {
    static var allowRules: Self {
        OptionType(
            syntax: OptionSyntax(
                name: "list", expectation: "rules such as web:5432,monitoring/*:9187, or none", form: .list,
                suggestions: [AllowRule.nobody]),
            format: { $0.isEmpty ? AllowRule.nobody : $0.map(\.description).joined(separator: ",") },
            convert: { try AllowRule.list($0) })
    }
}
