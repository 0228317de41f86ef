import ContainerdRuntime
import Dispatching
import LibCrypto
import Logging
import SwarmCore
import SwarmModel
import SwarmNode

/// Gets and renews the identities of this node's tasks, with one call to a manager at a time.
@NodeLoop
final class TaskIdentities {
    /// How long a start waits for a manager.
    private static let startTimeout: Duration = .seconds(120)
    /// How often the node asks whether the keys have changed, in case it was not told.
    private static let checkInterval: Duration = .seconds(60)

    struct Report: Codable, Sendable {
        var name: String
        var lease: IdentityLease?
        /// Why the last attempt failed.
        var error: String?
    }

    @NodeLoop private final class Entry {
        let directory: IdentityDirectory
        var report: Report
        var backoff: Backoff = Backoff(initial: .seconds(1), maximum: .seconds(30))
        var retryAt: Instant = .zero
        var start: (@NodeLoop (_ failure: String?) -> Void)?
        var startDeadline: Instant = .zero

        init(_ name: String, _ directory: IdentityDirectory) {
            self.directory = directory
            report = Report(
                name: name, lease: directory.note.flatMap { try? ClusterCall.decode(IdentityLease.self, $0) })
        }
    }

    let issuer: IdentityIssuer
    private let context: NodeContext
    private let view: NodeView
    private var scanned: TaskList = TaskList()
    /// The tasks of `scanned` that have the option, until they end.
    private var tasks: [ObjectID: SwarmTask] = [:]
    /// For those that have a process, or lack only their identity to start one.
    private var entries: [ObjectID: Entry] = [:]
    private var version: String?
    private var checkAt: Instant = .zero
    private var leader: ObjectID?
    private var isWorking: Bool = false

    init(_ context: NodeContext, _ view: NodeView) {
        (self.context, self.view, issuer) = (context, view, IdentityIssuer(view: view, clock: context.clock))
    }

    var allReports: [ObjectID: Report] { entries.mapValues { $0.report } }
    /// Leaves out quarantined tasks, whose identities are meant to expire.
    var reports: [ObjectID: Report] { allReports.filter { tasks[$0.key]?.quarantine == nil } }

    /// Returns false if the container has valid files. Otherwise calls `start` later, unless the session closes.
    func holdsBack(_ task: SwarmTask, in container: String, start: @escaping @NodeLoop (String?) -> Void) -> Bool {
        // A container that the runtime has refused has no directory, and its start reports why.
        guard let entry = entry(of: task, in: container), entry.directory.exists else { return false }
        if let lease = entry.report.lease, context.clock.timestamp() < lease.expiresAt { return false }
        entry.start = start
        entry.startDeadline = context.clock.now() + Self.startTimeout
        // After the agent's step, which may start more tasks.
        Task { refresh() }
        return true
    }

    /// A manager has these keys.
    func notice(version current: String) {
        if current != version { hurry() }
        refresh()
    }

    func reset() { (scanned, tasks, entries, version, checkAt) = (TaskList(), [:], [:], nil, .zero) }

    func refresh() {
        followTasks()
        guard !entries.isEmpty, !isWorking else { return }
        // A restored manager may have other keys.
        if leader != view.leaderID { hurry() }
        leader = view.leaderID
        let (now, time): (Instant, Timestamp) = (context.clock.now(), context.clock.timestamp())
        let due: [ObjectID: Entry] = entries.filter { id, entry in
            entry.retryAt <= now && tasks[id]?.quarantine == nil
                && (entry.report.error != nil || entry.report.lease?.isDue(at: time, version: version) != false)
        }
        guard !due.isEmpty || checkAt <= now else { return }
        let first: [ObjectID] = due.sorted { $0.value.retryAt < $1.value.retryAt }.map(\.key)
        (isWorking, checkAt) = (true, now + Self.checkInterval)
        Task {
            await renew(Array(first.prefix(IdentityIssuer.maximumTasks)))
            isWorking = false
            refresh()
        }
    }

    private func hurry() {
        checkAt = .zero
        for entry in entries.values { entry.retryAt = .zero }
    }

    private func entry(of task: SwarmTask, in container: String) -> Entry? {
        if entries[task.id] == nil, let runtime = context.runtime as? any IdentityMounting {
            entries[task.id] = Entry(task.displayName, runtime.identityDirectory(of: container))
        }
        return entries[task.id]
    }

    private func followTasks() {
        let assigned: TaskList = view.assignedTasks
        let (changed, removed) = assigned.changes(since: scanned)
        scanned = assigned
        for task in changed where task.options.containerIdentity { tasks[task.id] = task }
        for id in removed { tasks[id] = nil }
        let now: Instant = context.clock.now()
        for (id, task) in tasks {
            guard let phase = view.phase(ofTask: id), phase != .waiting, let container = view.containerID(ofTask: id),
                let entry = entry(of: task, in: container)
            else { continue }
            // A failure would only bring another task into the same quarantine.
            if task.quarantine != nil { entry.startDeadline = now + Self.startTimeout }
            if phase == .ended {
                entry.directory.erase()
                tasks[id] = nil
            } else if phase == .stopping || entry.startDeadline <= now {
                entry.start.take()?(entry.report.error ?? "the task was stopped first")
            }
        }
        for id in entries.keys where tasks[id] == nil {
            entries.removeValue(forKey: id)?.start.take()?("the task was stopped first")
        }
    }

    private func renew(_ ids: [ObjectID]) async {
        let keys: [ObjectID: P256PrivateKey] = await Self.makeKeys(for: ids)
        let answer: IdentityIssuer.Answer
        do throws(SwarmError) {
            answer = try await issuer.ask(.init(publicKeys: keys.mapValues(\.publicKey.subjectPublicKeyInfo)))
        } catch {
            let delay: Duration = view.managers.backOff()
            for id in ids { fail(id, "no manager has signed: \(error)", retryAfter: delay) }
            return
        }
        version = answer.version
        for (id, key) in keys {
            guard let entry = entries[id] else { continue }
            do throws(SwarmError) {
                entry.report.lease = try await install(answer, id, key, in: entry.directory)
            } catch {
                fail(id, error.description)
                entry.start.take()?(error.description)
                continue
            }
            if entry.report.error.take() != nil {
                context.logger.info("a task has a fresh identity again", metadata: ["task.id": "\(id)"])
            }
            entry.backoff.reset()
            // Managers whose clocks differ may disagree about the version for a while.
            entry.retryAt = context.clock.now() + .seconds(1)
            if view.phase(ofTask: id) == .ended { entry.directory.erase() }
            entry.start.take()?(nil)
        }
    }

    /// Without a delay, the failure concerns only this task, which then has its own backoff.
    private func fail(_ id: ObjectID, _ reason: String, retryAfter delay: Duration? = nil) {
        guard let entry = entries[id] else { return }
        if entry.report.error == nil {
            var metadata: Logger.Metadata = ["task.id": "\(id)", "error": "\(reason)"]
            metadata["expires"] = entry.report.lease.map { .string($0.expiresAt.description) }
            context.logger.warning("failed to get or renew a task's identity", metadata: metadata)
        }
        var generator: SecureRandom = SecureRandom()
        entry.report.error = reason
        entry.retryAt = context.clock.now() + (delay ?? entry.backoff.next(using: &generator))
    }

    @concurrent private static func makeKeys(for ids: [ObjectID]) async -> [ObjectID: P256PrivateKey] {
        Dictionary(uniqueKeysWithValues: ids.map { ($0, P256PrivateKey.generate()) })
    }

    @concurrent private func install(
        _ answer: IdentityIssuer.Answer, _ id: ObjectID, _ key: P256PrivateKey, in directory: IdentityDirectory
    ) async throws(SwarmError) -> IdentityLease {
        guard let signed = answer.signed[id] else {
            throw SwarmError(.permissionDenied, answer.refusals[id] ?? "the manager has left it out")
        }
        let lease: IdentityLease = IdentityLease(
            uri: signed.uri, version: answer.version, receivedAt: context.clock.timestamp(),
            lifetimeSeconds: signed.lifetimeSeconds)
        var secret: [String: String] = ["svid_key.pem": IdentityKeys.pem(PEMBlock.privateKey, key.pkcs8)]
        secret["token"] = signed.token
        try directory.install(
            open: ["svid.pem": signed.certificate, "bundle.pem": answer.bundle], secret: secret,
            note: ClusterCall.encode(lease))
        return lease
    }
}
