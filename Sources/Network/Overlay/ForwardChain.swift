/// Another program's nftables chain on the forward hook, such as iptables' `FORWARD`.
///
/// Every such chain must accept a packet, so an accept in swarmd's own table does not help against a chain that drops.
package struct ForwardChain: Sendable, Equatable {
    /// The comment on the rules that swarmd adds.
    package static let comment: String = "swarmd"

    package enum RuleKind: Sendable, Equatable {
        /// One of the two rules that accept traffic from and to uplinks.
        case ours
        /// Drops or rejects every packet that reaches it.
        case dropsAll
        case jump(to: String)
        case other
    }

    package struct Rule: Sendable, Equatable {
        package var handle: UInt64
        package var kind: RuleKind
        package var hasComment: Bool

        package init(handle: UInt64, kind: RuleKind, hasComment: Bool) {
            (self.handle, self.kind, self.hasComment) = (handle, kind, hasComment)
        }
    }

    /// One transaction: deletes rules, then adds the two accept rules.
    package struct Change: Sendable, Equatable {
        package var delete: [UInt64]
        /// The rule that the new ones follow; nil puts them first.
        package var after: UInt64?
    }

    package var hasDropPolicy: Bool
    package var rules: [Rule]

    package init(hasDropPolicy: Bool, rules: [Rule]) { (self.hasDropPolicy, self.rules) = (hasDropPolicy, rules) }

    package var ownRules: [UInt64] { rules.filter { $0.kind == .ours }.map(\.handle) }

    /// Nil if the chain already lets containers' traffic pass.
    ///
    /// A chain that only drops chosen packets, such as a block list, is left alone. `DOCKER-USER` stays in front,
    /// because administrators use it to restrict published ports.
    package var change: Change? {
        guard hasDropPolicy || rules.contains(where: { $0.kind == .dropsAll }) else { return nil }
        let reachable: ArraySlice<Rule> = rules.prefix { $0.kind != .dropsAll }
        guard reachable.count(where: { $0.kind == .ours }) < 2 else { return nil }
        return Change(delete: ownRules, after: reachable.first { $0.kind == .jump(to: UserChain.name) }?.handle)
    }
}

extension ForwardChain {
    /// Reads the output of `iptables -S FORWARD`. A rule's handle is its position, from 1.
    package init(iptablesListing text: String) {
        let lines: [[Substring]] = text.split(separator: "\n").map { $0.split(separator: " ") }
        let rules: [Rule] = lines.filter { $0.first == "-A" }.enumerated().map { index, words in
            // A comment is no condition. It may have spaces, and ends where the target begins.
            let jump: Int = words.lastIndex(of: "-j") ?? words.count
            let conditions: ArraySlice<Substring> = words.prefix(jump).dropFirst(2)
            let isComment: Bool = conditions.starts(with: ["-m", "comment"]) && !conditions.dropFirst().contains("-m")
            let target: String = conditions.isEmpty || isComment ? String(words.dropFirst(jump + 1).first ?? "") : ""
            let isOurs: Bool = zip(words, words.dropFirst()).contains { $0 == "--comment" && $1 == Self.comment }
            let kind: RuleKind =
                switch target {
                case "DROP", "REJECT": .dropsAll
                case "": isOurs ? .ours : .other
                default: .jump(to: target)
                }
            return Rule(handle: UInt64(index + 1), kind: kind, hasComment: isComment)
        }
        self.init(hasDropPolicy: lines.contains(["-P", "FORWARD", "DROP"]), rules: rules)
    }
}
