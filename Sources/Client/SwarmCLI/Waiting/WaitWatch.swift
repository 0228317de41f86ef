import APITypes
import Compose
import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// Accompanies a command that waits: tells it when to give up, and explains any failure with what `explain` knows.
///
/// The command itself knows only its goal. With a daemon that cannot explain, it waits and fails without this help.
struct WaitWatch {
    private static let interval: Duration = .seconds(2)
    /// Later subjects are checked when earlier ones are done.
    private static let maximumChecked: Int = 20
    private static let maximumExplained: Int = 5

    private let client: EngineClient
    private var judge: WaitJudge = WaitJudge()
    private var nextCheck: Instant = StackClock.now + WaitWatch.interval
    /// The operations on volumes that the last check found in the subjects' way.
    private(set) var volumeProgress = VolumeProgressLines()

    init(_ client: EngineClient) { self.client = client }

    /// Returns why the wait should end, or nil. It may be called on every poll, and asks the daemon less often.
    mutating func reasonToStop(waitingFor subjects: [WaitSubject]) async -> String? {
        guard StackClock.now >= nextCheck else { return nil }
        var all: [WaitEvidence] = []
        var volumes: [VolumeStatus]?
        for subject in subjects.prefix(Self.maximumChecked) {
            // The command's own poll reports an outage or a removed object.
            if let evidence = try? await evidence(on: subject, &volumes) { all.append(evidence) }
        }
        volumeProgress.update(all.flatMap(\.operations))
        nextCheck = StackClock.now + Self.interval
        return judge.verdict(on: all, at: StackClock.now)
    }

    /// The message, followed by what is wrong with the subjects.
    func failure(_ message: String, about subjects: [WaitSubject], status: Int32 = 1) async -> CommandFailure {
        var texts: [String] = []
        for subject in subjects.prefix(Self.maximumChecked) where texts.count < Self.maximumExplained {
            var explanation: Explanation? = try? await explain(subject, logLines: Explanation.logLines.standard)
            if subject.kind == .task, let task = try? await client.task(subject.reference) {
                explanation?.hideValues(of: [task.spec])
            } else if let reference = subject.service, let service = try? await client.service(reference) {
                explanation?.hideValues(of: service.templates)
            }
            if let text = explanation.flatMap(Self.text) { texts.append(text) }
        }
        return CommandFailure(([message] + texts).joined(separator: "\n\n"), status: status)
    }

    /// The explanation without its background; nil if nothing else is in it.
    static func text(of explanation: Explanation) -> String? {
        var shown: Explanation = explanation
        shown.findings = explanation.essentialFindings
        return shown.findings.isEmpty ? nil : String(ExplanationText(shown, listsAll: false).text.dropLast())
    }

    func explain(_ subject: WaitSubject, logLines: Int = 0) async throws(SwarmError) -> Explanation {
        try await client.get(
            "/swarmd/explain/" + subject.reference, ["type": subject.kind.rawValue, "tail": String(logLines)])
    }

    /// `volumes` is read for the first subject that needs it.
    private func evidence(
        on subject: WaitSubject, _ volumes: inout [VolumeStatus]?
    ) async throws(SwarmError) -> WaitEvidence {
        var evidence: WaitEvidence = WaitEvidence(subject: subject, findings: try await explain(subject).findings)
        guard let reference = subject.service, let service = try? await client.service(reference) else {
            return evidence
        }
        evidence.spec = service.spec
        var tasks: [SwarmTask] = []
        if subject.kind == .service {
            tasks = try await client.tasks(filters: [(key: "service", value: service.id)])
            evidence.running = Set(ServiceProgress.running(among: tasks).map(\.id))
        }
        if service.spec.taskTemplate.mountsLocalVolume || tasks.contains(where: { $0.volumeClaims != nil }) {
            if volumes == nil { volumes = (try? await client.volumeStatus(quick: true).volumes) ?? [] }
            evidence.add(volumes ?? [], of: service, tasks: tasks)
        }
        return evidence
    }
}
