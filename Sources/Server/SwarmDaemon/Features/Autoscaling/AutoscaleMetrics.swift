import CoreMetrics
import Monitoring
import Orchestration
import SwarmModel
import Telemetry

/// The autoscaler's metrics, which only the leader has.
enum AutoscaleMetrics {
    static func count(_ decision: ScalingDecision) {
        let direction: String = decision.to > decision.from ? "up" : "down"
        Counter("swarmd_autoscale_steps_total", help: "Steps of the autoscaler.", labels: [("direction", direction)])
            .increment()
    }

    static func add(_ statuses: [AutoscaleStatus], to page: inout MetricsPage) {
        for status in statuses {
            let labels = LabelSet(serviceID: status.serviceID, name: status.name, stack: status.stack)
            page.gauge("swarmd_autoscale_min_replicas", "The autoscaler's lower bound.", status.min, labels)
            page.gauge("swarmd_autoscale_max_replicas", "The autoscaler's upper bound.", status.max, labels)
            page.gauge(
                "swarmd_autoscale_state", "1 for the autoscaler's state.", 1, labels, ["state": status.state.rawValue])
            if let desired = status.desired {
                page.gauge("swarmd_autoscale_needed_replicas", "Replicas that the load needs.", desired, labels)
            }
            for reading in status.metrics {
                let metric: LabelSet = ["metric": reading.name.rawValue, "unit": reading.unit.rawValue]
                page.gauge("swarmd_autoscale_metric_target", "The target for a task.", reading.target, labels, metric)
                guard let value = reading.value else { continue }
                page.gauge("swarmd_autoscale_metric_value", "The mean of the ready tasks.", value, labels, metric)
            }
        }
    }
}
