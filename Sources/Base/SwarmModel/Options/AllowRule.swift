package import SwarmCore

/// One item of `allow.from`: `SOURCE[@PEER][:PORT[-PORT][/PROTOCOL]]`.
package struct AllowRule: NetworkRule {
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

    package static let label = ServiceOptionTable.prefix + "allow.from"

    package let source: Source
    /// The peered swarm in which the source runs; nil is this swarm.
    package let peer: String?
    /// Nil allows every port and every protocol.
    package let ports: RulePorts?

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
        ports = parts.count > 1 ? try RulePorts(parts[1], of: shown) : nil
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
        return name + (ports.map { ":\($0)" } ?? "")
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
}

extension OptionType {
    static func rules<Rule: NetworkRule>(like example: String) -> Self where Value == [Rule] {
        let nobody: String = Rule.nobody
        return OptionType(
            syntax: OptionSyntax(
                name: "list", expectation: "rules such as \(example), or none", form: .list, suggestions: [nobody]),
            format: { $0.isEmpty ? nobody : $0.map(\.description).joined(separator: ",") },
            convert: { try Rule.list($0) })
    }
}
