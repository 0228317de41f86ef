/// The chain `DOCKER-USER` of one filter table. Its rules are the administrator's; swarmd only adds the jump to it.
///
/// The jump is exactly dockerd's, so that dockerd takes it for its own and adds no second one.
package struct UserChain: Sendable, Equatable {
    package static let name: String = "DOCKER-USER"

    package struct Repair: Sendable, Equatable {
        /// Jumps that repeat another, or come too late.
        package var delete: [UInt64]
        /// Whether a jump is put first, after the chain has been created if need be.
        package var insertsJump: Bool
    }

    /// Nil if the table has no `FORWARD`.
    package var forward: ForwardChain?
    /// Nil if the chain is missing. Only the first rule matters.
    package var rules: [ForwardChain.Rule]?

    package init(forward: ForwardChain?, rules: [ForwardChain.Rule]?) { (self.forward, self.rules) = (forward, rules) }

    /// Before release 28.2, dockerd ends the chain with a `RETURN`.
    package var hasRules: Bool { rules?.first.map { $0.kind != .jump(to: "RETURN") } ?? false }

    /// Whether containers' packets come here before swarmd's own rules accept them.
    package var isReached: Bool {
        (forward?.rules ?? []).prefix { $0.kind != .ours && $0.kind != .dropsAll }.contains(where: Self.isJump)
    }

    package var isDormant: Bool { hasRules && !isReached }

    /// A jump with a comment is somebody else's, and is never deleted.
    package var plainJumps: [UInt64] {
        (forward?.rules ?? []).filter { Self.isJump($0) && !$0.hasComment }.map(\.handle)
    }

    package var repair: Repair? {
        guard isReached else { return Repair(delete: plainJumps, insertsJump: true) }
        return plainJumps.count > 1 ? Repair(delete: Array(plainJumps.dropFirst()), insertsJump: false) : nil
    }

    /// Whether neither the administrator nor dockerd would miss the chain.
    package var isUnused: Bool {
        rules == [] && forward?.rules.contains { $0.kind == .jump(to: "DOCKER-FORWARD") } != true
    }

    private static func isJump(_ rule: ForwardChain.Rule) -> Bool { rule.kind == .jump(to: name) }
}
