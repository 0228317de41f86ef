import ContainerdRuntime
import HostSystem
import Reports

/// Finds out whether this node can run tasks, and whether the programs that run them are to blame if not.
enum RuntimeChecks {
    /// A review that takes longer goes on, and the last one's result is reported.
    private static let reviewTimeout: Duration = .seconds(3)

    static func run(
        _ trial: NodeTrial?, on runtime: any NodeRuntime, within timeout: Duration
    ) async -> (outcome: TrialOutcome?, findings: [Finding]) {
        func review() async -> RuntimeCondition {
            _ = await Deadline.value(within: reviewTimeout) { await runtime.condition(afterTrial: true) }
            return await runtime.condition(afterTrial: false)
        }
        var condition = await runtime.condition(afterTrial: false)
        if condition.fault != nil { condition = await review() }
        let outcome = condition.fault == nil ? await trial?.outcome(within: timeout) : nil
        if case .noContainer = outcome { condition = await review() }
        let notes = condition.notice.map { [Finding.note(.runtime, $0.message, remedy: $0.remedy)] } ?? []
        return (condition.fault.map { .runtimeFault($0) } ?? outcome, notes)
    }
}
