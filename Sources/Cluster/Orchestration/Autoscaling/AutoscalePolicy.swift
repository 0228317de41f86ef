import SwarmCore
import SwarmModel

/// A service's `autoscale.*` labels, with percentages related to its reservations.
struct AutoscalePolicy: Sendable, Equatable {
    var bounds: ClosedRange<UInt64>
    var targets: [MetricTarget]
    var query: String?
    var interval: Duration
    var tolerance: Double
    var upWindow: Duration
    var downWindow: Duration
    var upStep: UInt64?
    var downStep: UInt64?

    /// Nil if the service is not autoscaled.
    init?(_ spec: ServiceSpec) {
        guard let bounds = spec.autoscaleBounds else { return nil }
        let (options, reserved): (ServiceOptions, Resources) = (spec.options, spec.taskTemplate.reservedResources)
        let targets: [MetricTarget?] = [
            options.autoscaleCPU.map { MetricTarget(.cpu, $0, .cpus, reserved: Double(reserved.nanoCPUs ?? 0) / 1e9) },
            options.autoscaleMemory.map {
                MetricTarget(.memory, $0, .bytes, reserved: Double(reserved.memoryBytes ?? 0))
            },
            options.autoscaleConnections.map { MetricTarget(.connections, $0, .connections) },
            options.autoscaleQueryTarget.map { MetricTarget(.query, $0, .number) },
        ]
        (self.bounds, self.targets, query) = (bounds, targets.compactMap(\.self), options.autoscaleQuery)
        (interval, tolerance) = (options.autoscaleInterval, Double(options.autoscaleTolerance.hundredths) / 10_000)
        (upWindow, downWindow) = (options.autoscaleUpWindow, options.autoscaleDownWindow)
        (upStep, downStep) = (options.autoscaleUpStep, options.autoscaleDownStep)
    }

    func uses(_ metric: Metric) -> Bool { targets.contains { $0.metric == metric } }

    /// The counts that one step from `current` can reach.
    func reach(from current: UInt64) -> ClosedRange<UInt64> {
        (current - min(current, downStep ?? current))...(current + (upStep ?? max(4, current)))
    }
}

/// What a service can be scaled on.
package enum Metric: String, Sendable, Codable {
    case cpu, memory, connections, query
}

package enum MetricUnit: String, Sendable, Codable {
    case percent, cpus, bytes, connections, number
}

/// The mean of one metric that each task should have.
struct MetricTarget: Sendable, Equatable {
    var metric: Metric
    var value: Double
    var unit: MetricUnit
    /// Turns a sample in CPUs or bytes into the unit.
    var factor: Double = 1

    init(_ metric: Metric, _ value: Double, _ unit: MetricUnit) {
        (self.metric, self.value, self.unit) = (metric, value, unit)
    }

    init(_ metric: Metric, _ target: ResourceTarget, _ unit: MetricUnit, reserved: Double) {
        switch target {
        case .amount(let amount): self.init(metric, amount, unit)
        case .percent(let percent):
            self.init(metric, Double(percent), .percent)
            factor = 100 / reserved
        }
    }
}

extension ClosedRange {
    func clamp(_ value: Bound) -> Bound { Swift.min(Swift.max(value, lowerBound), upperBound) }
}
