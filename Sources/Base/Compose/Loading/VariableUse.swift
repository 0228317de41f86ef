/// What a stack's files say about a variable that they read.
package struct VariableUse: Sendable, Equatable {
    /// As written after `:-`.
    package var defaultValue: String?
    /// As written after `:?`. Nil unless the variable is required.
    package var requirement: String?

    static func merged(_ first: VariableUse, _ second: VariableUse) -> VariableUse {
        VariableUse(
            defaultValue: first.defaultValue ?? second.defaultValue,
            requirement: first.requirement ?? second.requirement)
    }
}
