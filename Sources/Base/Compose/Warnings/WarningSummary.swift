/// Chooses and orders the warnings about a stack file that a user gets to read.
package enum WarningSummary {
    /// Those that have a consequence: the harmful first, and otherwise in the given order.
    package static func relevant(_ warnings: [Diagnostic]) -> [Diagnostic] {
        warnings.filter { $0.harm != .harmless }.sorted { $0.harm < $1.harm }
    }

    /// One line for each kind: its first warning in full, and then what else it concerns.
    package static func lines(_ warnings: [Diagnostic]) -> [String] {
        var groups: [[Diagnostic]] = []
        var indices: [WarningKind: Int] = [:]
        for warning in relevant(warnings) {
            if let kind = warning.kind, kind != .docker {
                if let index = indices[kind] {
                    groups[index].append(warning)
                    continue
                }
                indices[kind] = groups.count
            }
            groups.append([warning])
        }
        return groups.map(line)
    }

    /// The items up to `StackLimits.listedMax`, and a count of the rest.
    package static func list(_ items: [String], limit: Int = StackLimits.listedMax) -> String {
        items.prefix(limit).joined(separator: ", ") + (items.count > limit ? " and \(items.count - limit) more" : "")
    }

    private static func line(_ group: [Diagnostic]) -> String {
        let first: Diagnostic = group[0]
        var seen: Set<String> = [place(first)]
        let others: [Diagnostic] = group.filter { seen.insert(place($0)).inserted }
        guard !others.isEmpty else { return first.description }
        let services: [String] = others.compactMap { service(of: $0, withKeyOf: first) }
        guard services.count == others.count else { return "\(first) (also \(list(others.map(place))))" }
        return "\(first) (also in \(services.count == 1 ? "service" : "services") \(list(services)))"
    }

    private static func place(_ warning: Diagnostic) -> String {
        warning.subject ?? (warning.path.isEmpty ? warning.position?.description ?? warning.message : warning.path)
    }

    /// The service's name, if the two warnings differ in nothing else that a list would show.
    private static func service(of warning: Diagnostic, withKeyOf first: Diagnostic) -> String? {
        let (own, other): ([Substring], [Substring]) = (
            warning.path.split(separator: "."), first.path.split(separator: ".")
        )
        guard warning.subject == nil, own.count > 2, own[0] == "services", other.first == "services",
            own.dropFirst(2) == other.dropFirst(2)
        else { return nil }
        return String(own[1])
    }
}
