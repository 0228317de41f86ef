package import SwarmCore

/// How far a service's canary has come. Until it is promoted, ``Service/previousSpec`` is the stable version.
package struct CanaryProgress: Sendable, Equatable, Codable {
    /// The index in `canary.steps`; the number of steps once the last one is over.
    package var step: Int
    /// When the step began to wait for its tasks.
    package var enteredAt: Timestamp
    /// When the step's share took effect; nil while its tasks start.
    package var holdingSince: Timestamp?
    /// The share of the last step that took effect.
    package var share: Share?
    /// True once the steps are over and the new version replaces the stable tasks.
    package var isPromoted: Bool

    package init(at time: Timestamp) { (step, enteredAt, isPromoted) = (0, time, false) }

    package mutating func enter(step: Int, at time: Timestamp) {
        (self.step, enteredAt, holdingSince) = (step, time, nil)
    }

    enum CodingKeys: String, CodingKey {
        case step = "Step"
        case enteredAt = "EnteredAt"
        case holdingSince = "HoldingSince"
        case share = "Share"
        case isPromoted = "Promoted"
    }
}

extension Service {
    /// The version that serves until a release command has succeeded, or until a canary is promoted; otherwise nil.
    package var stableSpec: ServiceSpec? { canary?.isPromoted == false || pendingRelease != nil ? previousSpec : nil }
    /// The settings of the update or rollback that is under way.
    package var rolloutConfig: UpdateConfig {
        var config: UpdateConfig = updateStatus?.isRollback == true ? spec.rollback : spec.update
        // The previous spec would get the same secrets, so a rollback would only add an unwanted downgrade.
        if isRotationUpdate == true, config.action == "rollback" { config.failureAction = "pause" }
        return config
    }
}

extension SwarmTask {
    /// Whether the task runs the containers that `spec` describes, wherever it is placed.
    package func runsVersion(of spec: ServiceSpec) -> Bool {
        self.spec.meansSame(apartFromPlacement: spec.taskTemplate) && !options.needsNewTasks(for: spec.options)
    }
}

extension UpdateStatus {
    /// Part of the message while a manual step holds.
    package static let promotionNotice: String = "waiting for promotion"
    /// How the message begins after a rollback that has a ``cause``.
    package static let rollbackCausePrefix: String = "rollback completed: "

    package var isInProgress: Bool { state == "updating" || state == "rollback_started" }
    package var isPaused: Bool { state == "paused" || state == "rollback_paused" }
    package var isRollback: Bool { state?.hasPrefix("rollback") == true }
    package var describesCanary: Bool {
        state == "updating" && [.canaryRunning, .canaryAwaitsPromotion, .canaryQuarantined].contains(reason)
    }
    package var awaitsPromotion: Bool { state == "updating" && reason == .canaryAwaitsPromotion }
    /// Whether an update has ended with all of its tasks.
    package var hasSucceeded: Bool { state == "completed" && reason == nil }
}

extension Service {
    /// The warning for an update after which the service will wait for a promotion.
    package var promotionWarning: String? {
        guard stableSpec != nil, let canary else { return nil }
        return spec.promotionWarning(fromStep: canary.step)
    }
}

extension ServiceSpec {
    package func promotionWarning(fromStep first: Int) -> String? {
        guard let step = options.canarySteps.dropFirst(first).first(where: { $0.hold == nil }) else { return nil }
        return "service \(name) has a canary that waits at \(step.share) for `swarmctl service promote` "
            + "or `docker service update --label-add \(ServiceOptionTable.prefix)do=promote`"
    }
}
