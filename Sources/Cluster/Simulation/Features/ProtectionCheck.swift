import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// No protection ends unless a request ends it. An abort is never refused.
enum ProtectionCheck {
    /// Only an update that changes nothing else sets these values, so they show that a policy is a standing one.
    static let standing: [(key: String, value: String)] = [
        ("allow.from", "none"), ("publish.from", "198.51.100.0/24"), ("publish.address", "10.0.0.0/9"),
        ("lb.rate-limit", "7/s"), ("reschedule.after", "21s"), ("placement.sticky", "1"),
    ]

    /// For a plan, or the abort of a rollout.
    static func checkKept(from old: ServiceSpec, to new: ServiceSpec) throws(Violation) {
        for (key, value) in standing where old[option: key] == value && new[option: key] == nil {
            throw Violation(text: "the rollback of \(old.name) ends \(key), which a separate update has set")
        }
    }

    /// Checks what the leader would answer to a request in the agreed state.
    static func check(_ request: ControlRequest, in world: World) throws(Violation) {
        guard case .updateService(let id, _, _, let options) = request, let old = world.checker.truth.services[id]
        else { return }
        let isAbort: Bool = options.rollback && old.stableSpec != nil
        switch world.dryRun(request) {
        case .failure(let error):
            if isAbort { throw Violation(text: "the abort of \(old.spec.name) is refused: \(error)") }
        case .success(let outcome):
            for case .update(.service(let new)) in outcome.actions where new.id == id && isAbort {
                try checkKept(from: old.spec, to: new.spec)
            }
        }
    }
}
