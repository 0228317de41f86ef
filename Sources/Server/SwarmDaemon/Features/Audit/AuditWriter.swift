import CoreMetrics
import Events
import FoundationEssentials
import HostSystem
import Logging
import SwarmCore
import SwarmNode
import Telemetry

/// Owns the node's audit journal, on a thread of its own.
actor AuditWriter {
    private static let syncInterval: Duration = .seconds(5)
    /// A record from a clock that is further ahead gets the time of its arrival, or it would stay the newest.
    private static let clockSkewMax: Duration = .seconds(60)

    nonisolated let inbox = AuditInbox()
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    private let context: NodeContext
    private let directory: AuditDirectory
    private var state = AuditDirectory.State()
    /// What `state.json` holds; nil until the files are loaded, which is not done on the node's loop.
    private var saved: AuditDirectory.State?
    private var journal: AuditJournal
    private var describer = ChangeDescriber()
    /// Grows with each record of this node's own.
    private var revision = 0
    /// Records that were lost, and that no record tells of yet.
    private var dropped = 0
    private var isFailing = false
    private var syncAt: Instant?

    init(_ context: NodeContext) {
        self.context = context
        directory = AuditDirectory(path: context.configuration.dataDirectory + "/audit")
        journal = AuditJournal(directory)
    }

    static func decode(_ line: ArraySlice<UInt8>) -> AuditRecord? {
        try? JSONDecoder().decode(AuditRecord.self, from: Data(line))
    }

    // MARK: Writing

    /// Writes what is in the inbox. Returns a number that changes with each record of this node's own.
    @discardableResult
    func drain() -> Int {
        if saved == nil { load() }
        let (entries, overflow) = inbox.take(at: context.clock.now())
        let now = context.clock.timestamp()
        let lost = overflow + entries.count { !add($0, now: now) }
        if lost > 0 {
            dropped += lost
            Counter("swarmd_audit_records_dropped_total", help: "Audit records that this node could not keep.")
                .increment(by: lost)
        }
        flush(hasNews: !entries.isEmpty)
        if dropped > 0, !isFailing {
            var record = AuditRecord("audit.dropped", .failed, at: now)
            (record.actor, record.node, record.count) = ("swarmd", context.facts.hostname, dropped)
            if add(.record(record), now: now) { dropped = 0 }
            flush(hasNews: true)
        }
        return revision
    }

    /// Writes and syncs everything, before the daemon stops.
    func finish() {
        inbox.closeCounts()
        drain()
        sync()
    }

    private func load() {
        state = directory.loadState()
        saved = state
        journal.load(removed: state.removed, now: context.clock.timestamp())
    }

    private func add(_ entry: AuditInbox.Entry, now: Timestamp) -> Bool {
        switch entry {
        case .change(let change): return describer.record(of: change).map { journal.add($0, now: now) } ?? true
        case .record(let record):
            revision += 1
            return journal.add(own: record, of: state.nodeID, now: now)
        case .entered(let swarmID, let nodeID):
            if let former = state.swarmID, former != swarmID {
                journal.flush()
                directory.setAside()
                load()
            }
            (state.swarmID, state.nodeID) = (swarmID, nodeID)
        case .left: state.nodeID = nil
        }
        saveState()
        return true
    }

    private func flush(hasNews: Bool) {
        journal.flush()
        let now = context.clock.now()
        if hasNews, syncAt == nil { syncAt = now + Self.syncInterval }
        if let syncAt, syncAt <= now { sync() }
        guard isFailing != (journal.writeError != nil) else { return }
        isFailing.toggle()
        guard let error = journal.writeError else { return context.logger.info("the audit log is writable again") }
        context.logger.warning(
            "the audit log cannot be written; records are buffered in memory and requests are still served",
            metadata: ["error": "\(error)"])
    }

    private func sync() {
        syncAt = nil
        for name in journal.openFiles { directory.sync(name) }
        saveState()
    }

    private func saveState() {
        state.removed = journal.removed
        guard state != saved else { return }
        // After a failure, the next sync tries again.
        if (try? directory.save(state)) != nil {
            saved = state
        } else {
            syncAt = context.clock.now() + Self.syncInterval
        }
    }

    // MARK: Other nodes

    /// What this node has of the wanted streams.
    func coverage(of isWanted: @Sendable (String) -> Bool) -> AuditCoverage {
        drain()
        return journal.coverage.keeping(isWanted)
    }

    /// The next lines of the wanted streams that a node with this coverage lacks.
    func lines(missingFrom other: AuditCoverage, of isWanted: @Sendable (String) -> Bool, limit: Int) -> String {
        drain()
        return String(decoding: journal.lines(missingFrom: other, of: isWanted, limit: limit), as: UTF8.self)
    }

    /// Adds the records that `accept` returns. Each is encoded again, so its text limits hold for every sender.
    func receive(_ lines: String, accept: @Sendable (AuditRecord) -> AuditRecord?) {
        drain()
        let now = context.clock.timestamp()
        for line in Array(lines.utf8).split(separator: UInt8(ascii: "\n")) {
            guard var record = Self.decode(line).flatMap(accept) else { continue }
            if record.time > now + Self.clockSkewMax || record.time.nanoseconds < 0 { record.time = now }
            // The sender offers the rest again.
            guard journal.add(record, now: now) else { break }
        }
        flush(hasNews: !lines.isEmpty)
    }

    // MARK: Reading

    func parts(after cursor: AuditJournal.Cursor) -> (parts: [AuditJournal.Part], end: AuditJournal.Cursor) {
        drain()
        var end = cursor
        return (journal.parts(after: &end), end)
    }

    func read(_ part: AuditJournal.Part) -> [UInt8] { journal.read(part) }
}
