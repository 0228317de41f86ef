import APITypes
import CoreMetrics
import Execution
import Logging
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// Runs one check of a readiness probe. A cancelled check ends soon, and its outcome is ignored.
protocol Prober: Sendable {
    func run(_ check: ProbeCheck, at location: ProbeTarget.Location, commandTimeout: Duration) async -> ProbeOutcome
}

/// Performs the effects of ``ProbeMachine``, and passes its verdicts to the agent, the log and the metrics.
@NodeLoop
final class ReadinessMonitor {
    private let context: NodeContext
    private let driver: NodeDriver
    private var machine = ProbeMachine()
    private var runs: [UInt64: Task<Void, Never>] = [:]
    private var timer: (at: Instant, cancel: CancelTimer)?
    private var counters: [String: Counter] = [:]
    private var frozen: [ObjectID: Set<String>] = [:]

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func apply(_ change: ProbeChange) {
        step(.changed(change))
        updateGauges()
    }

    /// Suspends the probes of the containers that a backup freezes, until it names others or none.
    func setFrozen(_ containers: Set<String>, by operation: ObjectID) {
        frozen[operation] = containers.isEmpty ? nil : containers
        step(.frozen(containers: Set(frozen.values.joined())))
    }

    /// The next session's agent lists its targets again.
    func removeAll() {
        for id in machine.targetIDs { apply(.remove(id: id)) }
    }

    func externalVerdicts(of service: ObjectID) -> [ExternalEndpointReport.Verdict] {
        machine.externalVerdicts(of: service).map {
            .init(address: $0.address.description, isReady: $0.isReady, reason: $0.reason)
        }
    }

    private func step(_ event: ProbeMachine.Event) {
        let effects: [ProbeMachine.Effect] = machine.receive(event, at: context.clock.now())
        for effect in effects {
            switch effect {
            case .run(let run, let check, let location, let timeout): start(run, check, location, timeout)
            case .cancel(let run): runs[run]?.cancel()
            case .report: break
            }
        }
        setTimer()
        // Last, because the agent may answer with a change, which steps the machine again.
        for case .report(let id, let target, let isReady, let reason) in effects {
            report(id, target, isReady: isReady, reason)
        }
    }

    private func start(_ run: UInt64, _ check: ProbeCheck, _ location: ProbeTarget.Location, _ timeout: Duration) {
        runs[run] = Task {
            let outcome: ProbeOutcome = await context.ports.prober.run(check, at: location, commandTimeout: timeout)
            runs[run] = nil
            count(check, result: outcome.hasPassed ? "passed" : "failed")
            step(.finished(run: run, outcome))
        }
    }

    /// Keeps a timer that fires early: nearly every result moves the deadline.
    private func setTimer() {
        guard let deadline = machine.deadline, timer.map({ deadline < $0.at }) ?? true else { return }
        timer?.cancel()
        let cancel: CancelTimer = context.clock.schedule(after: max(deadline - context.clock.now(), .milliseconds(1))) {
            self.timer = nil
            self.step(.deadlineReached)
        }
        timer = (deadline, cancel)
    }

    private func report(_ id: ObjectID, _ target: ProbeTarget, isReady: Bool, _ reason: String) {
        let purpose: ProbePurpose = target.settings.purpose
        guard purpose == .readiness else {
            guard isReady || !reason.isEmpty else {
                return driver.step(.agent(.task(purpose.task(ofProbe: id), .roleUnknown)))
            }
            let failure: String? = isReady ? nil : reason
            let warning: String? = isReady && !reason.isEmpty ? reason : nil
            let event: TaskEvent =
                purpose == .primary
                ? .primaryProbed(failure: failure, warning: warning) : .handOverEnded(failure: failure)
            return driver.step(.agent(.task(purpose.task(ofProbe: id), event)))
        }
        var metadata: Logger.Metadata = ["service.id": "\(target.serviceID)"]
        if !isReady { metadata["reason"] = "\(reason.debugDescription)" }
        let subject: String
        if case .external(let address) = target.location {
            subject = "outside address"
            (metadata["endpoint"], metadata["address"]) = ("\(target.name)", "\(address)")
            driver.step(.agent(.externalReadiness(endpoint: id, isReady: isReady)))
        } else {
            subject = "task"
            (metadata["task.name"], metadata["task.id"]) = ("\(target.name)", "\(id)")
            driver.step(.agent(.task(id, .readiness(isReady: isReady, reason: reason))))
        }
        if isReady {
            context.logger.info("\(subject) is ready", metadata: metadata)
        } else {
            context.logger.warning("\(subject) is not ready and gets no traffic", metadata: metadata)
        }
        updateGauges()
    }

    private func count(_ check: ProbeCheck, result: String) {
        let key: String = check.kind + result
        let counter: Counter =
            counters[key]
            ?? Counter(
                "swarmd_readiness_checks_total", help: "Readiness checks that this node has run.",
                labels: [("type", check.kind), ("result", result)])
        counters[key] = counter
        counter.increment()
    }

    private func updateGauges() {
        let states: [(Readiness, String)] = [(.starting, "starting"), (.ready, "ready"), (.notReady, "not_ready")]
        for (readiness, state) in states {
            for isExternal in [false, true] {
                Meter(
                    "swarmd_readiness_targets", help: "Tasks and outside addresses that this node probes.",
                    labels: [("kind", isExternal ? "external" : "task"), ("state", state)]
                ).set(machine.count(readiness, isExternal: isExternal))
            }
        }
    }
}
