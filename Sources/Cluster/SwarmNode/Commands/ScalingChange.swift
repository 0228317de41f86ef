import Admission
import Store
import SwarmCore
import SwarmModel

/// Carries out the autoscaler's step. Only the count and the list of decisions change: the previous spec, the
/// revisions, a running update and what admission has imposed on the service stay as they are.
struct ScalingChange {
    let store: ObjectStore
    let principal: Principal

    func actions(for id: ObjectID, _ step: ScalingStep) throws(SwarmError) -> [StoreAction] {
        guard let service = store.services[id], service.version.index == step.version,
            service.spec.replicas == step.decision.from
        else { throw SwarmError(.outdatedVersion, "service \(id) has changed since the autoscaler's decision") }
        guard service.spec.autoscaleBounds?.contains(step.decision.to) == true else {
            throw SwarmError(
                .invalidArgument, "\(step.decision.to) replicas are outside the bounds of service \(service.spec.name)")
        }
        return [.update(.service(try largestAdmitted(step.decision, for: service)))]
    }

    /// Goes as far as quotas and the swarm's limits allow. Throws if they do not allow one more task.
    private func largestAdmitted(_ decision: ScalingDecision, for service: Service) throws(SwarmError) -> Service {
        guard decision.to > decision.from else { return applying(decision, to: service) }
        if let whole = try? admitted(decision, for: service) { return whole }
        var partial: ScalingDecision = decision
        (partial.to, partial.limit) = (decision.from + 1, "quota")
        var best: Service = try admitted(partial, for: service)
        var refused: UInt64 = decision.to
        while refused - best.spec.replicas > 1 {
            partial.to = (best.spec.replicas + refused) / 2
            if let larger = try? admitted(partial, for: service) { best = larger } else { refused = partial.to }
        }
        return best
    }

    private func admitted(_ decision: ScalingDecision, for old: Service) throws(SwarmError) -> Service {
        let service: Service = applying(decision, to: old)
        let verdict: Verdict = AdmissionCheck(store: store, principal: principal).verdict(on: service, replacing: old)
        if let error = verdict.error { throw error }
        try LimitCheck(store: store).check(.update(.service(service)))
        return service
    }

    private func applying(_ decision: ScalingDecision, to old: Service) -> Service {
        var service: Service = old
        service.spec.mode.replicated = ReplicatedMode(replicas: decision.to)
        service.scalingDecisions = (old.scalingDecisions ?? []).suffix(ScalingDecision.historyLimit - 1) + [decision]
        return service
    }
}
