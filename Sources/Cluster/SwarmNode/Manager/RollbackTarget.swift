import Admission
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// Keeps the spec that a rollout would return to up to date with ``StandingPolicy``.
struct RollbackTarget {
    let store: ObjectStore

    /// The previous spec that a service keeps if an update during a rollout leaves the version alone.
    ///
    /// Returns nil for any other update. Throws if a canary's stable version cannot have the policy.
    func previousSpec(of old: Service, updatedTo spec: ServiceSpec) throws(SwarmError) -> ServiceSpec? {
        guard var previous = old.previousSpec, StandingPolicy.isSameVersion(old.spec, spec), isRollingOut(old)
        else { return nil }
        // Then the rollout itself is a change of policy, placement or ports, and this update takes its place.
        if StandingPolicy.isSameVersion(previous, spec), !old.spec.hasSameTasks(as: spec) {
            return nil
        }
        if spec.mode != old.spec.mode { previous.takeScale(of: spec) }
        let target: ServiceSpec = StandingPolicy.carry(from: old.spec, to: spec, into: previous)
        guard let problem = problem(of: target, replacing: old.previousSpec) else { return target }
        guard old.canary != nil else { return nil }
        throw SwarmError(
            .invalidArgument,
            "cannot change service \(spec.name) before its \(ServiceOptionTable.prefix)canary.steps are finished or "
                + "rolled back. For the stable version, \(problem)")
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

    private func problem(of spec: ServiceSpec, replacing old: ServiceSpec?) -> String? {
        let unfiltered: String? = NetworkPolicyCheck.list(of: spec).flatMap { label in
            NetworkPolicyCheck(store: store).obstacle(in: spec).map { "\(label) cannot be used: \($0)" }
        }
        return OptionValidation.problem(of: spec, replacing: old)
            ?? PlacementValidation.problem(of: spec, replacing: old)
            ?? unfiltered
    }
}
