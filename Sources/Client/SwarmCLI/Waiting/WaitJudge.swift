import Reports
import SwarmCore
import SwarmModel

/// Decides from successive explanations that a wait will not reach its goal.
struct WaitJudge: Sendable {
    /// How long a task may be blocked, or a slot's tasks may keep failing.
    static let timeout: Duration = .seconds(60)
    static let slowTimeout: Duration = .seconds(600)
    /// A slot with fewer failures is not in a crash loop, however long they take.
    static let minimumFailures: Int = 3
    /// Added to a service's own deadline, so that the update's failure action comes first.
    static let deadlineMargin: Duration = .seconds(10)

    private struct Key: Hashable {
        var subject: String
        var task: String?
        var obstacle: WaitObstacle
    }

    private struct Failures {
        var since: Instant
        var count: Int = 0
        var latest: ObjectID?
    }

    private var firstSeen: [Key: Instant] = [:]
    private var failures: [Key: Failures] = [:]
    private var lastStarting: [String: Instant] = [:]

    /// Returns why to stop waiting, or nil to go on.
    mutating func verdict(on all: [WaitEvidence], at now: Instant) -> String? {
        for evidence in all where evidence.isStarting { lastStarting[evidence.subject.key] = now }
        let earlier: [Key: Instant] = firstSeen
        firstSeen = [:]
        var verdicts: [String?] = []
        for evidence in all where evidence.subject.isRequired {
            for finding in evidence.findings {
                guard let obstacle = evidence.obstacle(finding) else { continue }
                let tasks: [Explanation.TaskReference?] =
                    finding.tasks.isEmpty ? [nil] : finding.tasks.filter { evidence.dependsOn($0, of: finding) }
                for task in tasks {
                    let key: Key = Key(subject: evidence.subject.key, task: task?.name, obstacle: obstacle)
                    firstSeen[key] = earlier[key] ?? now
                    // Between two steps of the leader, a state can look final. It has to be seen twice.
                    let since: Instant? = obstacle == .failure ? countFailure(task?.id, key, now) : earlier[key]
                    if let since { verdicts.append(verdict(on: finding, key, evidence.spec, since: since, now: now)) }
                }
            }
        }
        return verdicts.compactMap(\.self).first
    }

    /// Returns when the crash loop began, but only for a new failure: the task that follows an old one may work.
    private mutating func countFailure(_ task: ObjectID?, _ key: Key, _ now: Instant) -> Instant? {
        var known: Failures = failures[key] ?? Failures(since: now)
        guard known.latest != task else { return nil }
        (known.latest, known.count) = (task, known.count + 1)
        failures[key] = known
        return known.count >= Self.minimumFailures ? known.since : nil
    }

    private func verdict(
        on finding: Explanation.Finding, _ key: Key, _ spec: ServiceSpec?, since: Instant, now: Instant
    ) -> String? {
        guard key.obstacle != .permanent else { return finding.message.printable }
        // The time in which another service starts does not count, because this one may need it.
        let start: Instant = lastStarting.filter { $0.key != key.subject }.values.reduce(since, max)
        guard let limit = Self.limit(for: key.obstacle, spec), now - start >= limit else { return nil }
        let time: String = GoDuration.format((now - since).components.seconds * 1_000_000_000)
        let cause: String = key.obstacle == .failure ? "tasks have kept failing" : "no progress"
        return "\(cause) for \(time), and the swarm keeps trying: \(finding.message.printable)"
    }

    /// Returns nil if the service has turned its deadline off.
    private static func limit(for obstacle: WaitObstacle, _ spec: ServiceSpec?) -> Duration? {
        guard let spec, spec.labels?[ServiceOptionTable.prefix + "update.deadline"] != nil else {
            return obstacle == .slow ? slowTimeout + deadlineMargin : timeout
        }
        return spec.options.updateDeadline.map { max($0 + deadlineMargin, timeout) }
    }
}
