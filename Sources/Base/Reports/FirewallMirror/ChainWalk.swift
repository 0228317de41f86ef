/// Follows all clients of one port through a base chain at once, and finds those that it refuses.
///
/// A condition that cannot be evaluated counts in the client's favour, except in a rule that accepts. Such a rule, as
/// one for port knocking, would admit everybody. It counts only for trusted clients, and only if it names the port.
struct ChainWalk {
    private struct Step {
        var box = ClientRegion.Box()
        var verdict: Firewall.Verdict
        var namesPort: Bool
        var hasUnknown = false
        var hasRate = false

        /// Whether it drops exactly the clients in its box.
        var isPlainDrop: Bool { verdict == .drop && !hasUnknown && !hasRate }
    }

    /// Rules that are more tangled than these limits allow refuse nobody.
    private static let (maximumSteps, maximumBoxes) = (100_000, 128)

    private let firewall: Firewall
    private let packet: Packet
    /// Whether only the drops count that name the port, or follow a jump that does.
    private let isLenient: Bool
    private let isTrusted: Bool
    private var accepted = ClientRegion()
    private var stepCount = 0
    private var hasGivenUp = false
    private(set) var refused = ClientRegion()
    /// Whether clients met a rule that cannot be evaluated.
    private(set) var isUnsure = false

    init(
        _ clients: ClientRegion.Box, _ packet: Packet, through chain: String, of firewall: Firewall, isLenient: Bool,
        isTrusted: Bool = true
    ) {
        (self.firewall, self.packet, self.isLenient, self.isTrusted) = (firewall, packet, isLenient, isTrusted)
        let rest = walk(chain, ClientRegion(clients), isNamed: false, depth: 0)
        // swarmd accepts its links in every forward chain that drops by default.
        let base = firewall.chains[chain]
        if isLenient || base?.dropsByDefault != true || base?.hook == .forward { accepted.formUnion(rest) }
        guard !hasGivenUp else {
            isUnsure = true
            return
        }
        refused = accepted.boxes.reduce(ClientRegion(clients)) { $0.subtracting($1) }
    }

    /// - Returns: the clients that return from the chain.
    private mutating func walk(_ chain: String, _ clients: ClientRegion, isNamed: Bool, depth: Int) -> ClientRegion {
        var (rest, returned) = (clients, ClientRegion())
        for step in steps(of: chain) where !rest.isEmpty {
            stepCount += 1
            hasGivenUp =
                hasGivenUp || depth > Firewall.maximumDepth || stepCount > Self.maximumSteps
                || rest.boxes.count + accepted.boxes.count > Self.maximumBoxes
            guard !hasGivenUp else { break }
            let (matched, isNamed) = (rest.intersection(step.box), isNamed || step.namesPort)
            guard !matched.isEmpty, step.verdict != .drop || isNamed || !isLenient else { continue }
            if step.hasUnknown { isUnsure = true }
            if !step.hasUnknown, !step.hasRate { rest = rest.subtracting(step.box) }
            switch step.verdict {
            case .accept: if isNamed && isTrusted || !step.hasUnknown { accepted.formUnion(matched) }
            case .drop: break
            case .return: returned.formUnion(matched)
            case .jump(let target): rest.formUnion(walk(target, matched, isNamed: isNamed, depth: depth + 1))
            case .goto(let target): returned.formUnion(walk(target, matched, isNamed: isNamed, depth: depth + 1))
            }
        }
        returned.formUnion(rest)
        return returned
    }

    /// The rules that may match. A block list of thousands of rules becomes one step.
    private func steps(of chain: String) -> [Step] {
        var steps: [Step] = []
        for rule in firewall.chains[chain]?.rules ?? [] where rule.mayMatch(packet) {
            if case .jump(let target) = rule.verdict, firewall.chains[target] == nil { continue }
            var step = Step(verdict: rule.verdict, namesPort: rule.namesPort)
            for match in rule.matches where match.matches(packet) == nil {
                switch match {
                case .numbers(let field, let set): step.box[field].formIntersection(set)
                case .not(.numbers(let field, let set)): step.box[field].subtract(set)
                case .originalDestination(let set): step.box.destination.formIntersection(set)
                case .not(.originalDestination(let set)): step.box.destination.subtract(set)
                case .rate, .not(.rate): step.hasRate = true
                default: step.hasUnknown = true
                }
            }
            if let last = steps.indices.last, step.isPlainDrop, steps[last].isPlainDrop,
                steps[last].namesPort == step.namesPort, steps[last].box.destination == step.box.destination,
                steps[last].box.sourcePort == step.box.sourcePort
            {
                steps[last].box.source.formUnion(step.box.source)
            } else {
                steps.append(step)
            }
        }
        return steps
    }
}

extension Firewall.Rule {
    /// Whether it is a rule for some ports. ufw's own rules for SMB and DHCP only keep their packets out of its log.
    var namesPort: Bool {
        guard verdict != .jump("ufw-skip-to-policy-input"), verdict != .jump("ufw6-skip-to-policy-input") else {
            return false
        }
        return matches.contains { if case .port = $0 { true } else { false } }
    }
}
