import Orchestration
import SwarmModel

/// The log entry for a step of the autoscaler.
enum ScalingLog {
    static func entries(from old: Service, to new: Service) -> [LogEntry] {
        guard let decision = new.scalingDecision(since: old) else { return [] }
        var fields: [String: String] = decision.attributes
        (fields["service.id"], fields["service.name"]) = (new.id, new.spec.name)
        (fields["replicas.old"], fields["replicas.new"]) = (String(decision.from), String(decision.to))
        return [LogEntry(.info, event: "autoscale.step", "service was autoscaled", fields)]
    }
}
