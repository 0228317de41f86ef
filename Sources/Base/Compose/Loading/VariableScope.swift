/// The variables that a value in a file of variables can refer to. Each kind overrides the next.
struct VariableScope {
    /// The environment, with `.env`.
    var project: [String: String]
    /// The service's own `environment`.
    var service: [String: String] = [:]
    /// What earlier files have set. The lines above the value override these.
    var earlier: [String: String] = [:]

    /// Whether a file that refers to these names has the same values in both scopes.
    func agrees(with other: VariableScope, on names: Set<String>) -> Bool {
        project == other.project
            && names.allSatisfy { service[$0] == other.service[$0] && earlier[$0] == other.earlier[$0] }
    }
}
