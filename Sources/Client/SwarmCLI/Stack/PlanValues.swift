import Compose

/// `--show-values`, for the commands that print a plan.
enum PlanValues {
    static let flag = Flag(
        "show-values", .bool, "Show changed variables, commands, labels and options, with any passwords")

    static func shown(_ plan: StackPlan, _ invocation: Invocation) -> StackPlan {
        invocation.isOn(flag.name) ? plan.withValues : plan
    }
}
