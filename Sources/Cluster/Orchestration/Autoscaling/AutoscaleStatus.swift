package import SwarmCore
package import SwarmModel

/// What the autoscaler knows about one service: the response of `GET /swarmd/services/{id}/autoscaling`.
package struct AutoscaleStatus: Sendable, Equatable, Codable {
    package enum State: String, Sendable, Codable, CaseIterable {
        case steady, scaling, stabilizing, updating, blocked, unreadable, starting, paused
        case atMaximum = "at-max"
        /// The leader did not answer.
        case unknown

        package var isProblem: Bool { [.atMaximum, .blocked, .unreadable, .unknown].contains(self) }
    }

    package var serviceID: ObjectID
    package var name: String
    package var stack: String?
    package var min: UInt64
    package var max: UInt64
    package var replicas: UInt64
    /// The largest count that a metric asks for, before bounds, windows and steps.
    package var desired: UInt64?
    package var state: State
    package var message: String
    package var evaluatedAt: Timestamp?
    package var metrics: [MetricReading]
    /// Oldest first.
    package var decisions: [ScalingDecision]

    /// A status without readings; nil if the service is not autoscaled.
    package init?(of service: Service, _ state: State, _ message: String) {
        guard let policy = AutoscalePolicy(service.spec) else { return nil }
        self.init(of: service, policy, state, message)
    }

    init(of service: Service, _ policy: AutoscalePolicy, _ state: State, _ message: String) {
        (serviceID, name, stack) = (service.id, service.spec.name, service.spec.labels?[StackLabel.namespace])
        (min, max, replicas) = (policy.bounds.lowerBound, policy.bounds.upperBound, service.spec.replicas)
        (self.state, self.message) = (state, message)
        (metrics, decisions) = (policy.targets.map(MetricReading.init), service.scalingDecisions ?? [])
    }

    /// Takes the result of the leader's last evaluation, and keeps what comes from the store.
    package mutating func adopt(_ evaluated: AutoscaleStatus) {
        (desired, state, message) = (evaluated.desired, evaluated.state, evaluated.message)
        (evaluatedAt, metrics) = (evaluated.evaluatedAt, evaluated.metrics)
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID"
        case name = "Name"
        case stack = "Stack"
        case min = "Min"
        case max = "Max"
        case replicas = "Replicas"
        case desired = "Desired"
        case state = "State"
        case message = "Message"
        case evaluatedAt = "EvaluatedAt"
        case metrics = "Metrics"
        case decisions = "Decisions"
    }
}

/// One metric of a service at one evaluation.
package struct MetricReading: Sendable, Equatable, Codable {
    package var name: Metric
    package var unit: MetricUnit
    package var target: Double
    /// The mean for each task; nil if the metric could not be read.
    package var value: Double?
    package var desired: UInt64?
    /// Ready tasks with a sample. The three counts are 0 for a query.
    package var sampled: Int = 0
    /// Ready tasks without one.
    package var missing: Int = 0
    /// Replicas that have no ready task.
    package var unready: Int = 0
    package var error: String?
    /// True if the error ends by itself, as after a start.
    var isPending: Bool = false

    init(_ target: MetricTarget) { (name, unit, self.target) = (target.metric, target.unit, target.value) }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case unit = "Unit"
        case target = "Target"
        case value = "Value"
        case desired = "Desired"
        case sampled = "Sampled"
        case missing = "Missing"
        case unready = "Unready"
        case error = "Error"
    }
}
