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

    private static func settle(_ asked: ServiceSpec, replacing old: ServiceSpec?) -> (ServiceSpec, [String]) {
        guard let bounds = asked.autoscaleBounds else { return (asked, []) }
        var spec: ServiceSpec = asked
        let stated: UInt64? = asked.mode.replicated?.replicas
        if let old, stated == nil || isFromStackFile(asked) {
            spec.keepAutoscaledCount(of: old)
            return (spec, [])
        }
        spec.clampAutoscaledCount()
        guard let stated, stated != spec.replicas, stated != old?.replicas else { return (spec, []) }
        let warning: String =
            "service \(spec.name) is autoscaled from \(bounds.lowerBound) to \(bounds.upperBound) replicas, so it gets "
            + "\(spec.replicas) instead of \(stated). Change \(ServiceOptionTable.prefix)autoscale.min or .max"
        return (spec, [warning])
    }

    /// `service scale` and `service update` send back the stored spec, which always names its runtime. A stack file
    /// cannot name one, so this tells `docker stack deploy` from a count that somebody sets by hand.
    private static func isFromStackFile(_ spec: ServiceSpec) -> Bool {
        spec.labels?[StackLabel.namespace] != nil && (spec.taskTemplate.runtime ?? "").isEmpty
    }
}
