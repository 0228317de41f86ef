import CoreMetrics
import Telemetry

/// Docker's metrics of container actions and health checks. They exist from the start, so that a first event is a rise.
struct RuntimeMetrics: Sendable {
    enum Action: String, CaseIterable { case create, start, delete }

    private let checks = Counter("engine_daemon_health_checks_total", help: "Health checks that were run.")
    private let failedChecks = Counter("engine_daemon_health_checks_failed_total", help: "Health checks that failed.")
    private var actions: [Action: Timer] = [:]

    init() {
        for action in Action.allCases {
            actions[action] = Timer(
                "engine_daemon_container_actions_seconds", help: "Time that an action on a container took.",
                labels: [("action", action.rawValue)])
        }
    }

    func record(_ action: Action, since start: ContinuousClock.Instant) {
        actions[action]?.record(start.duration(to: .now))
    }

    func recordHealthCheck(exitCode: Int) {
        checks.increment()
        if exitCode != 0 { failedChecks.increment() }
    }
}
