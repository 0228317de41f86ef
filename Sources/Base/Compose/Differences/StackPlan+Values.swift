extension StackPlan {
    /// The plan with the values that it hides by default.
    package var withValues: StackPlan {
        var plan = self
        for change in changes.indices {
            for field in changes[change].fields.indices { plan.changes[change].fields[field].showValues() }
        }
        return plan
    }
}
