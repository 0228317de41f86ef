import Store
import SwarmModel

/// Decides the count of an autoscaled service when a client creates or updates it.
enum AutoscaledCount {
    /// The request with the count that will be stored, and a warning if that is not the count that it states.
    static func settle(
        _ request: ControlRequest, in store: ObjectStore
    ) -> (request: ControlRequest, warnings: [String]) {
        switch request {
        case .createService(let asked, let auth) where asked.autoscaleBounds != nil:
            let (spec, warnings) = settle(asked, replacing: nil)
            return (.createService(spec, registryAuth: auth), warnings)
        case .updateService(let id, let version, let asked, let options)
        where asked.autoscaleBounds != nil && !options.rollback:
            let (spec, warnings) = settle(asked, replacing: store.services[id]?.spec)
            return (.updateService(id: id, version: version, spec, options), warnings)
        default: return (request, [])
        }
    }

    /// An absent count means the present one. A stated count is brought within the bounds.
    private static func settle(_ asked: ServiceSpec, replacing old: ServiceSpec?) -> (ServiceSpec, [String]) {
        guard let bounds = asked.autoscaleBounds else { return (asked, []) }
        var spec: ServiceSpec = asked
        let stated: UInt64? = asked.mode.replicated?.replicas
        if let old, stated == nil { spec.keepAutoscaledCount(of: old) } else { spec.clampAutoscaledCount() }
        guard let stated, stated != old?.replicas else { return (spec, []) }
        var warnings: [String] = []
        if stated != spec.replicas {
            warnings.append(
                "service \(spec.name) is autoscaled from \(bounds.lowerBound) to \(bounds.upperBound) replicas, so it "
                    + "gets \(spec.replicas) instead of \(stated). Change \(ServiceOptionTable.prefix)autoscale.min or "
                    + ".max")
        }
        if let old, old.autoscaleBounds != nil, spec.replicas != old.replicas, stated > 0, isFromFile(asked) {
            warnings.append(
                "service \(spec.name) is autoscaled, and this deployment resets its count from \(old.replicas) to "
                    + "\(spec.replicas). Remove `replicas` to keep the autoscaler's count")
        }
        return (spec, warnings)
    }

    /// `service scale` and `service update` send back the stored spec, which always names its runtime. A stack file
    /// cannot name one. Only a warning depends on this guess.
    private static func isFromFile(_ spec: ServiceSpec) -> Bool { (spec.taskTemplate.runtime ?? "").isEmpty }
}
