/// Carries the policy that a separate update has set into the specs that a rollback restores.
///
/// An update is separate if it leaves the version alone. Policy that comes with a version goes back with it, except
/// for ``keepingProtections(of:in:)``.
package enum StandingPolicy {
    /// Options that are valid only together, so that a change of one carries all of them.
    private static let groups: [[String]] = [
        ["autoscale."], ["api."], ["fault."], ["cron."], ["placement.with", "placement.avoid"],
    ]

    /// The spec for a return to a revision. `later` are the revisions after it, oldest first.
    package static func restoring(_ revision: ServiceSpec, before later: [ServiceSpec]) -> ServiceSpec {
        // With the same version, the policy is what the user wants back.
        guard let current = later.last, !isSameVersion(revision, current) else { return revision }
        let result: ServiceSpec = zip([revision] + later, later).reduce(revision) { restored, update in
            guard isSameVersion(update.0, update.1) else { return restored }
            let next: ServiceSpec = carry(from: update.0, to: update.1, into: restored)
            return OptionValidation.problem(of: next, replacing: restored) == nil ? next : restored
        }
        return keepingProtections(of: current, in: result)
    }

    package static func isSameVersion(_ first: ServiceSpec, _ second: ServiceSpec) -> Bool {
        first.taskTemplate.meansSame(apartFromPlacement: second.taskTemplate)
            && !first.options.differingRows(from: second.options).contains { $0.scope == .version && $0.replacesTasks }
    }

    /// `target` with the changes of policy from `old` to `new`.
    package static func carry(from old: ServiceSpec, to new: ServiceSpec, into target: ServiceSpec) -> ServiceSpec {
        let changed: [String] = old.options.differingRows(from: new.options).filter { $0.scope != .version }.map(\.key)
        guard !changed.isEmpty else { return target }
        let prefixes: [String] = groups.filter { group in changed.contains { group.contains(where: $0.hasPrefix) } }
            .flatMap(\.self)
        var (result, labels): (ServiceSpec, [String: String]) = (target, target.labels ?? [:])
        for row in ServiceOptionTable.rows
        where changed.contains(row.key) || prefixes.contains(where: row.key.hasPrefix) {
            labels[row.label] = new.labels?[row.label]
        }
        result.labels = labels
        return result
    }
}
