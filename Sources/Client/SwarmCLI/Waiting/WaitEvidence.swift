import APITypes
import Reports
import SwarmCore
import SwarmModel

/// Something that a command is waiting for.
struct WaitSubject: Sendable {
    var kind: Explanation.Kind
    /// The ID or the name by which the daemon finds it.
    var reference: String
    /// Stays the same when a task is replaced in its slot.
    var key: String
    var service: String?
    /// False for a service that cannot end the wait, but whose start may cure the others.
    var isRequired: Bool = true

    static func service(_ reference: String, isRequired: Bool = true) -> WaitSubject {
        WaitSubject(kind: .service, reference: reference, key: reference, service: reference, isRequired: isRequired)
    }

    static func task(_ task: SwarmTask) -> WaitSubject {
        let key: String = task.slot.map { "\(task.serviceID ?? "").\($0)" } ?? task.id
        return WaitSubject(kind: .task, reference: task.id, key: key, service: task.serviceID)
    }

    static func task(id: ObjectID) -> WaitSubject { WaitSubject(kind: .task, reference: id, key: id) }
    static func node(_ id: ObjectID) -> WaitSubject { WaitSubject(kind: .node, reference: id, key: id) }
}

/// How a finding of `explain` can keep a wait from its goal.
enum WaitObstacle: Sendable {
    /// Only a user can remove it.
    case permanent
    /// A task has ended, and the next one may do better.
    case failure
    /// Something has to change, which may happen soon: a node returns, or another task makes room.
    case blocked
    /// It is normal for a while, but nothing limits it.
    case slow
}

/// What the daemon says about a subject at one moment.
struct WaitEvidence: Sendable {
    var subject: WaitSubject
    var findings: [Explanation.Finding]
    var spec: ServiceSpec?
    /// The running tasks of a subject that is a service.
    var running: Set<ObjectID> = []
    /// The moves, restores and backups that its tasks wait for. They end by themselves, however long they take.
    var operations: [VolumeOperationStatus] = []

    /// Whether the subject is on its way without a problem, like a database that starts or a migration that runs.
    var isStarting: Bool {
        guard operations.isEmpty else { return true }
        let hasProblem: Bool = findings.contains { $0.severity == .problem && !["ports", "routes"].contains($0.topic) }
        guard subject.kind == .service, !hasProblem else { return false }
        return isWorkingJob || findings.contains { $0.topic == "start" || $0.reason == "not-ready" }
    }

    private var isWorkingJob: Bool { spec?.isJob == true && !running.isEmpty }

    /// Returns nil for what ends by itself or does not matter to a wait, and for reasons of a later release.
    func obstacle(_ finding: Explanation.Finding) -> WaitObstacle? {
        guard operations.isEmpty else { return nil }
        guard finding.severity == .problem else {
            let isSlow: Bool = ["not-ready", "volume-node", "restart-condition"].contains(finding.reason)
            return isSlow ? .slow : nil
        }
        switch finding.reason {
        // The daemon ends a scheduled job's run itself, and these tasks may be those of an earlier run.
        case "restarts-exhausted", "restart-condition": return spec?.isScheduledJob == true ? nil : .permanent
        case StatusReason.awaitsOldService.rawValue: return .permanent
        case "quarantined": return subject.kind == .task ? .permanent : .blocked
        // A job's tasks make room for each other.
        case "no-suitable-node", "no-address": return isWorkingJob ? nil : .blocked
        case "sticky-node", "no-eligible-node", "update-awaits-address", "update-paused", "disruption-limit":
            return .blocked
        case Self.volumeReason, "awaits-sidecar", "awaits-storage", "no-partner": return .blocked
        case "node-down": return spec?.isGlobal == true ? nil : .blocked
        case "not-ready": return .slow
        default: return finding.topic == "restart" && !hasLimitedRestarts ? .failure : nil
        }
    }

    /// Such a policy says itself when to give up.
    private var hasLimitedRestarts: Bool {
        guard let template = spec?.taskTemplate else { return false }
        return template.restartMaxAttempts > 0 && template.restartWindow == nil
    }

    /// Whether the wait depends on this task of the finding. An update may yet replace the tasks that it has not
    /// reached, and outside an update a service's task has done its part once it runs.
    func dependsOn(_ task: Explanation.TaskReference, of finding: Explanation.Finding) -> Bool {
        guard subject.kind == .service else { return true }
        let steps: [Explanation.Finding] = findings.filter { $0.topic == "update" && $0.severity == .waiting }
        guard !steps.isEmpty else { return !running.contains(task.id) || finding.reason == "node-down" }
        return steps.contains { step in
            ["update-awaits-tasks", "canary-starting"].contains(step.reason)
                && step.tasks.contains { $0.name == task.name && $0.isCanary == task.isCanary }
        }
    }
}
