import Affinity
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// Carries the policy that a separate update has set into the specs that a rollback restores.
///
/// An update is separate if it leaves the version alone. Policy that comes with a version goes back with it.
struct StandingPolicy {
    /// Options that are valid only together, so that a change of one carries all of them.
    private static let groups: [[String]] = [
        ["autoscale."], ["api."], ["fault."], ["cron."], ["placement.with", "placement.avoid"],
    ]

    let store: ObjectStore

    /// The previous spec that a service keeps if a separate update changes its options during a rollout.
    ///
    /// Returns nil for any other update. Throws if a canary's stable version cannot have the policy.
    func rollbackTarget(of old: Service, updatedTo spec: ServiceSpec) throws(SwarmError) -> ServiceSpec? {
        guard var previous = old.previousSpec, !old.spec.options.differingRows(from: spec.options).isEmpty,
            Self.isSameVersion(old.spec, spec), isRollingOut(old)
        else { return nil }
        // Then the rollout itself is a change of policy, and this update takes its place.
        if Self.isSameVersion(previous, spec), old.spec.options.needsNewTasks(for: spec.options) { return nil }
        guard old.canary != nil || old.spec.taskTemplate == spec.taskTemplate else { return nil }
        if spec.mode != old.spec.mode { previous.takeScale(of: spec) }
        let target: ServiceSpec = Self.carry(from: old.spec, to: spec, into: previous)
        guard let problem = problem(of: target, replacing: previous) else { return target }
        guard old.canary != nil else { return nil }
        throw SwarmError(
            .invalidArgument,
            "cannot change service \(spec.name) before its \(ServiceOptionTable.prefix)canary.steps are finished or "
                + "rolled back. For the stable version, \(problem)")
    }

    /// The spec for a return to a revision. `later` are the revisions after it, oldest first.
    func restoring(_ revision: ServiceSpec, before later: [ServiceSpec]) -> ServiceSpec {
        // With the same version, the policy is what the user wants back.
        guard let current = later.last, !Self.isSameVersion(revision, current) else { return revision }
        return zip([revision] + later, later).reduce(revision) { restored, update in
            guard Self.isSameVersion(update.0, update.1) else { return restored }
            let next: ServiceSpec = Self.carry(from: update.0, to: update.1, into: restored)
            return problem(of: next, replacing: restored) == nil ? next : restored
        }
    }

    private func isRollingOut(_ service: Service) -> Bool {
        guard !service.spec.isJob else { return false }
        if let status = service.updateStatus { return !status.isRollback && (status.isInProgress || status.isPaused) }
        // The leader sets the status a moment after the request.
        return service.canary != nil
            || store.tasks(ofService: service.id).contains {
                $0.desiredState <= .running && !$0.runsVersion(of: service.spec)
            }
    }

    private func problem(of spec: ServiceSpec, replacing old: ServiceSpec) -> String? {
        let unfiltered: String? =
            spec.options.allowFrom == nil ? nil : NetworkPolicyCheck(store: store).obstacle(in: spec)
        return OptionValidation.problem(of: spec, replacing: old) ?? PlacementValidation.problem(
            of: spec, replacing: old)
            ?? unfiltered.map { "\(AllowRule.label) cannot be used: \($0)" }
    }

    private static func isSameVersion(_ first: ServiceSpec, _ second: ServiceSpec) -> Bool {
        var template: TaskSpec = first.taskTemplate
        template.placement = second.taskTemplate.placement
        return template == second.taskTemplate
            && !first.options.differingRows(from: second.options).contains { $0.scope == .version && $0.replacesTasks }
    }

    private static func carry(from old: ServiceSpec, to new: ServiceSpec, into target: ServiceSpec) -> ServiceSpec {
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
