package import SwarmModel

/// The outcomes of a stack's revisions, from the labels of their configs.
package struct OutcomeHistory: Sendable {
    private var outcomes: [Int: RevisionOutcome] = [:]
    /// Whether the newest revision's outcome can still change, and so depends on the state of its services.
    package private(set) var isOpen: Bool = false

    package init(_ configs: [Config] = []) {
        let labels: [Int: [String: String]] = Dictionary(
            configs.compactMap { config in RevisionConfig.number(config).map { ($0, config.spec.labels ?? [:]) } }
        ) { first, _ in first }
        for (number, own) in labels {
            let atEnd: String? = labels[number &+ 1]?[RevisionOutcome.predecessorLabel]
            outcomes[number] = RevisionOutcome(labelValue: own[RevisionOutcome.label])
                .followed(by: RevisionOutcome(labelValue: atEnd))
        }
        if let newest { isOpen = labels[newest]?[RevisionOutcome.label] != nil && self[newest].isOpen }
    }

    package var newest: Int? { outcomes.keys.max() }

    package subscript(number: Int) -> RevisionOutcome { outcomes[number] ?? .unknown }

    /// Adds what was seen of the newest revision.
    package mutating func note(_ seen: RevisionOutcome) {
        if let newest { outcomes[newest] = self[newest].followed(by: seen) }
    }

    /// Nil unless that revision has failed.
    package func warning(aboutRollbackTo number: Int, of stack: String) -> String? {
        guard let reason = self[number].reason else { return nil }
        return "Revision \(number) of stack \(stack) failed when it was deployed: \(reason). " + lastGood(of: stack)
    }

    /// How to go back after the deployment that followed the newest revision has failed. Nil if there is no revision.
    package func rollbackAdvice(for stack: String) -> String? {
        guard let newest else { return nil }
        guard self[newest] == .converged else { return lastGood(of: stack) }
        return "`swarmctl stack rollback \(stack)` deploys revision \(newest) again, the last one that converged."
    }

    private func lastGood(of stack: String) -> String {
        guard let number = outcomes.filter({ $0.value == .converged }).keys.max() else {
            return "No revision in `swarmctl stack history \(stack)` is known to have converged."
        }
        return "The last one that converged is revision \(number): `swarmctl stack rollback --to \(number) \(stack)`."
    }
}
