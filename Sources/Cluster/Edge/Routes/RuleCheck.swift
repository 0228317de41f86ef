import Admission
import SwarmCore

/// Finds why Traefik would drop a router's rule, or why no request could match it. In doubt, it finds nothing.
struct RuleCheck {
    struct Mistake {
        /// It follows the router's name.
        let text: String
        let remedy: String
        /// Whether the router gets no request at all.
        var isFatal: Bool = true
    }

    /// A rule with more alternatives is taken to match something.
    private static let maximumAlternatives: Int = 256

    let isHTTP: Bool
    /// Whether it has the syntax of Traefik 2.
    let isOld: Bool
    let hasTLS: Bool

    func mistakes(in text: String) -> [Mistake] {
        guard let rule = RouterRule(text) else {
            guard RouterRule.isBeyondReading(text) else {
                return [
                    Mistake(
                        text: "has an invalid rule", remedy: "write it like Host(`example.com`), with the backticks")
                ]
            }
            let problem: String = "has a comment or too many parentheses in its rule, so its hosts get no certificate"
            return [Mistake(text: problem, remedy: "remove them", isFatal: false)]
        }
        guard !rule.hasEarlyLineBreak else {
            return [
                Mistake(text: "has a line break that ends its rule early", remedy: "break lines only after && or ||")
            ]
        }
        let calls: [RuleCall] = self.calls(in: rule.term)
        let rejected: [Mistake] = calls.compactMap(\.rejection)
        guard rejected.isEmpty else { return rejected.withoutRepeats(by: \.text) }
        let canMatch: Bool = alternatives(of: rule.term, isNegated: false)?.contains(where: \.canMatch) ?? true
        let conditions: [RuleCondition] = calls.flatMap(\.conditions)
        let flaws: [Mistake] = conditions.compactMap(\.flaw).map {
            Mistake(text: $0.text, remedy: $0.remedy, isFatal: !canMatch)
        }
        let useless: [Mistake] = flaws.withoutRepeats(by: \.text)
        if !canMatch, useless.isEmpty {
            let problem: String = "has a rule whose conditions exclude each other, so no request matches it"
            return [Mistake(text: problem, remedy: "join alternatives with ||, and not with &&")]
        }
        let doubts: [Mistake] = calls.compactMap(\.doubt)
        return useless + doubts.prefix(1)
    }

    private func calls(in term: RouterRule.Term) -> [RuleCall] {
        switch term {
        case .call(let name, let arguments): [RuleCall(name, arguments, under: self)]
        case .not(let inner): calls(in: inner)
        case .all(let terms), .any(let terms): terms.flatMap(calls(in:))
        }
    }

    /// The ways in which a request can match the term; nil if there are too many.
    private func alternatives(of term: RouterRule.Term, isNegated: Bool) -> [RuleDemands]? {
        let parts: [[RuleDemands]?]
        var needsAll: Bool = isNegated
        switch term {
        case .not(let inner): return alternatives(of: inner, isNegated: !isNegated)
        case .call(let name, let arguments):
            parts = RuleCall(name, arguments, under: self).conditions.map { [RuleDemands($0, isNegated: isNegated)] }
        case .any(let terms): parts = terms.map { alternatives(of: $0, isNegated: isNegated) }
        case .all(let terms):
            parts = terms.map { alternatives(of: $0, isNegated: isNegated) }
            needsAll = !isNegated
        }
        var result: [RuleDemands] = needsAll ? [RuleDemands()] : []
        for part in parts {
            guard let part,
                (needsAll ? result.count * part.count : result.count + part.count) <= Self.maximumAlternatives
            else { return nil }
            result = needsAll ? result.flatMap { one in part.compactMap(one.joined) } : result + part
        }
        return result
    }
}
