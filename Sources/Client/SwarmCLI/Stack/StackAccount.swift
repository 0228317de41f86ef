package import Compose
import SwarmCore

/// What a deployment has done so far, for the words of one that fails.
package struct StackAccount: Sendable {
    /// What is being asked for.
    package var current: String?
    /// What the engine refused.
    package var refused: [String] = []
    /// The revision that holds what was asked for, once it is kept.
    package var revision: Int?
    /// Of the revisions before that one.
    package var history: OutcomeHistory = OutcomeHistory()
    /// What the revision lacks although its services do not show it.
    var shortfall: String?
    /// Whether the wait has ended, and found nothing wrong with the services.
    var areServicesWorking = false
    private var done: [String] = []
    private var isUncertain = false

    package init() {}

    /// Whether the engine refused something, and nothing was done.
    var wasRefusedWhole: Bool { done.isEmpty && !refused.isEmpty }

    /// A request that fails without a refusal may still take effect.
    mutating func note(_ error: SwarmError) { if Outage.isTemporary(error) { isUncertain = true } }

    /// Nil if the error says nothing about the revision, as a timeout or a lost connection does not.
    func outcome(after error: any Error) -> RevisionOutcome? {
        if let shortfall { return .incomplete(shortfall) }
        if areServicesWorking { return nil }
        if (error as? CommandFailure)?.status == StackStatus.unsettled { return .failed("a service did not converge") }
        guard let first = refused.first, !wasRefusedWhole, !isUncertain else { return nil }
        return .failed("\(first) was refused")
    }

    /// The current thing is done.
    package mutating func finish(_ verb: String) {
        if let current { done.append("\(verb) \(current)") }
        current = nil
    }

    /// Why a deployment has ended early, what it had done by then, and how to go on.
    package func words(_ stack: String, _ reason: String) -> String {
        let place = current.map { "\($0): " } ?? ""
        let nothing = isUncertain ? "No change was confirmed." : "Nothing was changed."
        guard !done.isEmpty else { return "stack \(stack): \(place)\(reason)\n\(nothing)" }
        var lines = ["stack \(stack) is partly deployed: \(place)\(reason)", "Done:"]
        lines += done.map { "  \($0)" }
        lines.append("Deploy again to continue.")
        if revision != nil, let advice = history.rollbackAdvice(for: stack) { lines.append(advice.printable) }
        return lines.joined(separator: "\n")
    }
}
