import SwarmCore
import SwarmModel

/// Decides the count of one service from its readings.
struct ServiceScaler: Sendable {
    /// Evaluations that are this much later than their interval have left a gap in the windows.
    private static let longestDelay: Duration = .seconds(15)

    private struct Memory: Sendable {
        var policy: AutoscalePolicy
        var window: StabilizationWindow
        var replicas: UInt64
        var time: Instant
        var proposed: ScalingDecision?
    }

    /// Nil before the first evaluation.
    private(set) var status: AutoscaleStatus?
    private var memory: Memory?
    /// Why the last step was refused, while the autoscaler still proposes one from the same count.
    private var refusal: String?

    mutating func evaluate(
        _ service: Service, _ policy: AutoscalePolicy, _ readings: [MetricReading], at now: Instant, time: Timestamp
    ) -> ScalingDecision? {
        let current: UInt64 = service.spec.replicas
        if let reason = service.reasonToPauseAutoscaling {
            (status, memory, refusal) = (AutoscaleStatus(of: service, policy, .paused, reason), nil, nil)
            return nil
        }
        var window: StabilizationWindow =
            continuedWindow(for: service, policy, at: now) ?? StabilizationWindow(holding: current, at: now)
        let leading: MetricReading? = readings.filter { $0.desired != nil }.max { $0.desired ?? 0 < $1.desired ?? 0 }
        let desired: UInt64 = leading?.desired ?? current
        let unread: [MetricReading] = readings.filter { $0.desired == nil }
        // An unread metric recommends the present count, so a whole window of readings follows it before a step down.
        let recommended: UInt64 = policy.bounds.clamp(unread.isEmpty ? desired : max(desired, current))
        let stabilized: UInt64 = window.stabilize(recommended, from: current, policy, at: now)
        let isUpdating: Bool = service.updateStatus?.isInProgress == true || service.stableSpec != nil
        let next: UInt64 = policy.reach(from: current).clamp(isUpdating ? max(stabilized, current) : stabilized)

        var decision: ScalingDecision?
        if next != current, let leading, let value = leading.value {
            decision = ScalingDecision(
                time: time, from: current, to: policy.bounds.clamp(next), metric: leading.name.rawValue,
                unit: leading.unit.rawValue, value: value, target: leading.target, desired: desired)
            if next != stabilized {
                decision?.limit = "rate"
            } else if next != recommended {
                decision?.limit = "window"
            } else if next != desired {
                decision?.limit = desired > next ? "max" : "min"
            }
        }
        if decision == nil || memory?.replicas != current { refusal = nil }
        memory = Memory(policy: policy, window: window, replicas: current, time: now, proposed: decision)

        var status = AutoscaleStatus(of: service, policy, .steady, "the count fits the load")
        (status.desired, status.evaluatedAt, status.metrics) = (leading?.desired, time, readings)
        if let decision {
            (status.state, status.message) = refusal.map { (.blocked, $0) } ?? (.scaling, "from \(decision.summary)")
        } else if let reading = unread.first(where: { !$0.isPending }) {
            (status.state, status.message) = (.unreadable, "not scaling down: cannot read \(reading.summary)")
        } else if let reading = unread.first {
            (status.state, status.message) = (.starting, "waiting for \(reading.summary)")
        } else if recommended < current, isUpdating {
            (status.state, status.message) = (.updating, "not scaling down until the update has ended")
        } else if recommended != current {
            let wait: Duration = window.wait(toRise: recommended > current, from: current, policy, at: now)
            let text: String = GoDuration.format(max(1, wait.components.seconds) * 1_000_000_000)
            let (direction, level): (String, String) = recommended > current ? ("up", "high") : ("down", "low")
            (status.state, status.message) = (
                .stabilizing, "scaling \(direction) in \(text) if the load stays \(level)"
            )
        } else if desired > current {
            (status.state, status.message) = (.atMaximum, "the load needs \(desired) replicas, more than the maximum")
        } else if desired < current {
            status.message = "the count is at its minimum"
        }
        self.status = status
        return decision
    }

    mutating func stepWasRefused(_ error: SwarmError) {
        guard let proposed = memory?.proposed else { return }
        let message: String = "cannot scale to \(ScalingText.replicas(proposed.to)): \(error.message)"
        refusal = message
        status?.state = .blocked
        status?.message = message
    }

    /// Nil after a new policy, a count that a client has set, or a time without evaluations.
    private func continuedWindow(for service: Service, _ policy: AutoscalePolicy, at now: Instant)
        -> StabilizationWindow?
    {
        guard let memory, memory.policy == policy, now - memory.time <= policy.interval * 2 + Self.longestDelay
        else {
            return nil
        }
        // A quota may have shortened the step.
        let step: ScalingDecision? = service.scalingDecisions?.last
        let ownCount: UInt64? = step?.time == memory.proposed?.time ? step?.to : nil
        return service.spec.replicas == ownCount ?? memory.replicas ? memory.window : nil
    }
}

extension Service {
    var reasonToPauseAutoscaling: String? {
        if spec.replicas == 0 { return "the service is scaled to 0, which pauses autoscaling" }
        return quarantine == nil ? nil : "the service is quarantined, which pauses autoscaling"
    }
}
