package import SwarmCore

/// One change of a service's replicas by the autoscaler, with the numbers that caused it.
package struct ScalingDecision: Sendable, Equatable, Codable {
    /// How many decisions a service keeps. They are part of every write of the service.
    package static let historyLimit: Int = 10

    package var time: Timestamp
    package var from: UInt64
    package var to: UInt64
    /// The metric that asked for the most replicas: `cpu`, `memory`, `connections` or `query`.
    package var metric: String
    /// Of the value and the target: `percent`, `cpus`, `bytes`, `connections` or `number`.
    package var unit: String
    /// The mean for each task.
    package var value: Double
    package var target: Double
    /// The count that the metric asked for.
    package var desired: UInt64
    /// Why ``to`` is not ``desired``: `min`, `max`, `rate`, `window` or `quota`.
    package var limit: String?

    package init(
        time: Timestamp, from: UInt64, to: UInt64, metric: String, unit: String, value: Double, target: Double,
        desired: UInt64, limit: String? = nil
    ) {
        (self.time, self.from, self.to, self.metric, self.unit) = (time, from, to, metric, unit)
        (self.value, self.target, self.desired, self.limit) = (value, target, desired, limit)
    }

    enum CodingKeys: String, CodingKey {
        case time = "Time"
        case from = "From"
        case to = "To"
        case metric = "Metric"
        case unit = "Unit"
        case value = "Value"
        case target = "Target"
        case desired = "Desired"
        case limit = "Limit"
    }
}

/// The autoscaler's request to carry out a decision.
package struct ScalingStep: ResourcePayload, Equatable {
    package static let kind: String = "scaling-step"

    /// The version of the service for which the decision was made.
    package var version: UInt64
    package var decision: ScalingDecision

    package init(version: UInt64, decision: ScalingDecision) { (self.version, self.decision) = (version, decision) }

    package func validate() throws(SwarmError) {
        guard decision.from != decision.to, decision.value.isFinite, decision.target.isFinite else {
            throw SwarmError(.invalidArgument, "a scaling step must change the count, and its numbers must be finite")
        }
    }
}
