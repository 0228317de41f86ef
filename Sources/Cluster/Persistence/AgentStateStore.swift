package import ClusterSecurity
package import Dispatching
import FoundationEssentials
import HostSystem
package import SwarmCore
import SwarmModel
import Synchronization

/// What a node's agent holds, kept over restarts: tasks, networks, secrets, configs and endpoints.
///
/// It is a help and not the truth, which the managers have: writes are put together, the newest counting alone, and
/// what cannot be read is as if it were not there. Only items that changed are written, each sealed on its own.
package final class AgentStateStore: Sendable {
    /// At least between two writes: endpoints of a busy cluster change all the time.
    package static let writePause: Duration = .milliseconds(100)
    /// Between two attempts on a disk that is full.
    package static let retryPause: Duration = .seconds(5)

    private let pending = PendingAssignment()
    private let worker: AgentStateWorker

    /// - Parameters:
    ///   - ring: of purpose `.secret`, primary key first; without one (tests) nothing is sealed.
    ///   - warn: what a person should know; comes on the store's own thread.
    package init(path: String, ring: KeyRing? = nil, warn: @escaping @Sendable (SwarmError) -> Void) {
        precondition(ring?.purpose ?? .secret == .secret, "mixed up")
        worker = AgentStateWorker(path, RecordSeal(path: path, ring: ring), pending, warn)
    }

    /// What was held, to be given to the machine as `.restored`; nil when nothing was, or it cannot be trusted.
    package func load() async -> HeldAssignment? { await worker.load() }

    /// Never blocks.
    package func save(_ held: HeldAssignment) {
        guard pending.put(held) else { return }
        let worker = self.worker
        Task(executorPreference: worker.thread) { await worker.run() }
    }

    /// Writes what waits without a pause, if the disk takes it.
    package nonisolated(nonsending) func flush() async { await worker.flush() }

    /// Writes what waits, if the disk takes it, and closes the file.
    package func shutdown() async { await worker.shutdown() }

    /// Removes the file: the node leaves its cluster.
    package func erase() async { await worker.erase() }
}

private final class PendingAssignment: Sendable {
    private let state = Mutex<(held: HeldAssignment?, isRunning: Bool)>((nil, false))

    /// - Returns: whether the worker must be started.
    func put(_ held: HeldAssignment) -> Bool {
        state.withLock { state in
            defer { state = (held, true) }
            return !state.isRunning
        }
    }

    /// Nil when there is nothing, and the worker stops.
    func take() -> HeldAssignment? {
        state.withLock { state in
            defer { state = (nil, state.held != nil) }
            return state.held
        }
    }

    /// Leaves the worker running.
    func takeEarly() -> HeldAssignment? { state.withLock { $0.held.take() } }

    /// Unless there is a newer one.
    func putBack(_ held: HeldAssignment) { state.withLock { $0.held = $0.held ?? held } }
}

/// The file: one row for each item, and one that says what items there must be.
private actor AgentStateWorker {
    nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    private let path: String
    private let seal: RecordSeal
    private let pending: PendingAssignment
    private let warn: @Sendable (SwarmError) -> Void
    private var connection: SQLiteConnection?
    /// What the file has, once that is known.
    private var written: (head: Head, items: [AssignmentKey: UInt64])?
    /// The assignment that `written` describes, if this process wrote it.
    private var writtenAssignment: Assignment?
    private var journal = EndpointJournal()
    private var hasWarned = false
    private var isClosed = false

    private struct Head: Equatable, Codable {
        var nodeID: ObjectID
        var epoch: UInt64
        var count = 0
        var digest: UInt64 = 0
    }

    init(
        _ path: String, _ seal: RecordSeal, _ pending: PendingAssignment,
        _ warn: @escaping @Sendable (SwarmError) -> Void
    ) {
        (self.path, self.seal, self.pending, self.warn) = (path, seal, pending, warn)
    }

    // MARK: Reading

    func load() -> HeldAssignment? {
        do throws(SwarmError) {
            guard let (head, content, fingerprints) = try read() else { return nil }
            var assignment = Assignment(nodeID: head.nodeID)
            assignment.apply(content)
            journal = EndpointJournal()
            for changes in content.endpointChanges { _ = journal.append(changes) }
            // The fingerprint of a list says nothing of its changes.
            (written, writtenAssignment) = ((head, fingerprints), content.endpointChanges.isEmpty ? nil : assignment)
            return HeldAssignment(epoch: head.epoch, assignment: assignment)
        } catch {
            warn(
                SwarmError(
                    error.code,
                    "\(error.message); this node waits for a manager before it manages its containers"))
            if !error.diskTrouble.mayPass { removeFile() }
            return nil
        }
    }

    /// Returns the fingerprints as they are stored: another release may compute others for the same endpoints.
    private func read() throws(SwarmError) -> (Head, AssignmentDelta, [AssignmentKey: UInt64])? {
        let connection = try open()
        guard let row = try connection.query("SELECT record FROM held").first else { return nil }
        guard case .blob(let sealed) = row[0] else { throw damaged("head", "it is malformed") }
        let head: Head = try decode(try seal.open(sealed, at: Self.headPlace), "head")
        var items: [AssignmentItem] = []
        var changes: [(number: UInt64, value: EndpointChanges)] = []
        var fingerprints: [AssignmentKey: UInt64] = [:]
        var found = Head(nodeID: head.nodeID, epoch: head.epoch)
        try connection.forEachRow("SELECT key, fingerprint, record FROM item ORDER BY key") { row throws(SwarmError) in
            guard case .text(let text) = row[0], case .integer(let stored) = row[1], case .blob(let sealed) = row[2]
            else { throw damaged("table of items", "a row is malformed") }
            let number = UInt64(bitPattern: stored)
            let bytes = try seal.open(sealed, at: Self.place(of: text, number))
            (found.count, found.digest) = (found.count + 1, found.digest &+ Self.digest(text, number))
            if text.hasPrefix(EndpointJournal.prefix) { return changes.append((number, try decode(bytes, text))) }
            guard let key = AssignmentKey(text: text) else { throw damaged("table of items", "a row is malformed") }
            let item = try decode(key, bytes)
            guard item.key == key else { throw damaged(text, "it is not the expected record") }
            fingerprints[key] = number
            items.append(item)
        }
        guard found == head else { throw damaged("table of items", "\(found.count) of \(head.count) are there") }
        var content = AssignmentDelta(changed: items)
        content.endpointChanges = changes.sorted { $0.number < $1.number }.map(\.value)
        return (head, content, fingerprints)
    }

    private func decode(_ key: AssignmentKey, _ bytes: [UInt8]) throws(SwarmError) -> AssignmentItem {
        switch key {
        case .task(let id): .task(try decode(bytes, id))
        case .network(let id): .network(try decode(bytes, id))
        case .secret(let id): .secret(try decode(bytes, id))
        case .config(let id): .config(try decode(bytes, id))
        case .endpoints(let id): .endpoints(try decode(bytes, id))
        }
    }

    private func decode<Value: Decodable>(_ bytes: [UInt8], _ what: String) throws(SwarmError) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(bytes))
        } catch {
            throw damaged(what, "was it written by a newer swarmd? \(error)")
        }
    }

    // MARK: Writing

    func run() async {
        while !isClosed, let held = pending.take() {
            do throws(SwarmError) {
                try write(held)
                hasWarned = false
                await thread.idle(for: AgentStateStore.writePause)
            } catch {
                if !hasWarned { warn(error) }
                hasWarned = true
                pending.putBack(held)
                if !error.diskTrouble.mayPass { removeFile() }
                try? await Task.sleep(for: AgentStateStore.retryPause)
            }
        }
    }

    /// After a failure, ``run()`` warns and tries again.
    func flush() {
        guard !isClosed, !hasWarned, let held = pending.takeEarly() else { return }
        if (try? write(held)) == nil { pending.putBack(held) }
    }

    private func write(_ held: HeldAssignment) throws(SwarmError) {
        let connection = try open()
        var head = Head(nodeID: held.assignment.nodeID, epoch: held.epoch)
        // Equal versions mean equal items within one epoch only.
        let isKnown = written?.head.nodeID == head.nodeID && written?.head.epoch == head.epoch
        var fingerprints: [AssignmentKey: UInt64] = [:]
        if let former = written.take(), isKnown { (head, fingerprints) = former } else { journal = EndpointJournal() }
        let former = isKnown ? writtenAssignment : nil
        var delta = former.map(held.assignment.delta(since:)) ?? held.assignment.delta(from: fingerprints)
        var rows = Rows()
        for changes in delta.endpointChanges {
            if let service = held.assignment.services[id: changes.serviceID],
                !journal.hasRoom(for: changes, of: service)
            {
                delta.changed.append(.endpoints(service))
            } else {
                let row = journal.append(changes)
                rows.added.append((row.key, row.number, Self.encode(changes)))
            }
        }
        for key in delta.removed + delta.changed.map(\.key) {
            if let fingerprint = fingerprints.removeValue(forKey: key) { rows.removed.append((key.text, fingerprint)) }
            if case .endpoints(let id) = key { rows.removed += journal.removeRows(of: id).map { ($0.key, $0.number) } }
        }
        for item in delta.changed {
            let fingerprint = item.fingerprint
            fingerprints[item.key] = fingerprint
            rows.added.append((item.key.text, fingerprint, Self.encode(item)))
        }
        if !isKnown || !delta.isEmpty {
            // Other nodes' tasks must outlast the daemon's crash. After the machine's they are outdated anyway.
            let isSynced = !isKnown || !delta.changed.isEmpty || !delta.removed.isEmpty
            try connection.execute(isSynced ? "PRAGMA synchronous=FULL" : "PRAGMA synchronous=NORMAL")
            try commit(rows, &head, replacesAll: !isKnown, to: connection)
        }
        (written, writtenAssignment) = ((head, fingerprints), held.assignment)
    }

    private struct Rows {
        var removed: [(key: String, fingerprint: UInt64)] = []
        var added: [(key: String, fingerprint: UInt64, record: [UInt8])] = []
    }

    private func commit(
        _ rows: Rows, _ head: inout Head, replacesAll: Bool, to connection: SQLiteConnection
    ) throws(SwarmError) {
        head.count += rows.added.count - rows.removed.count
        for row in rows.removed { head.digest &-= Self.digest(row.key, row.fingerprint) }
        for row in rows.added { head.digest &+= Self.digest(row.key, row.fingerprint) }
        let record = seal.close(Self.encode(head), at: Self.headPlace)
        try connection.transaction { () throws(SwarmError) in
            if replacesAll { try connection.execute("DELETE FROM item") }
            for row in rows.removed { try connection.execute("DELETE FROM item WHERE key = ?", [.text(row.key)]) }
            for row in rows.added {
                let sealed = seal.close(row.record, at: Self.place(of: row.key, row.fingerprint))
                try connection.execute(
                    "INSERT OR REPLACE INTO item VALUES (?, ?, ?)",
                    [.text(row.key), .integer(Int64(bitPattern: row.fingerprint)), .blob(sealed)])
            }
            try connection.execute("INSERT OR REPLACE INTO held VALUES (1, ?)", [.blob(record)])
        }
    }

    private static func encode(_ item: AssignmentItem) -> [UInt8] {
        switch item {
        case .task(let task): encode(task)
        case .network(let network): encode(network)
        case .secret(let secret): encode(secret)
        case .config(let config): encode(config)
        case .endpoints(let service): encode(service)
        }
    }

    private static func encode(_ value: some Encodable) -> [UInt8] {
        do {
            return Array(try JSONEncoder().encode(value))
        } catch {
            preconditionFailure("our own objects are always encodable: \(error)")
        }
    }

    private func open() throws(SwarmError) -> SQLiteConnection {
        if let connection { return connection }
        guard !isClosed else { throw SwarmError(.unavailable, "\(path) is closed") }
        try DatabaseFormat.check(path)
        let opened = try SQLiteConnection(path: path, isExclusive: true)
        try opened.execute(
            "CREATE TABLE IF NOT EXISTS held (id INTEGER PRIMARY KEY CHECK (id = 1), record BLOB NOT NULL) STRICT")
        try opened.execute(
            "CREATE TABLE IF NOT EXISTS item (key TEXT PRIMARY KEY, fingerprint INTEGER NOT NULL, "
                + "record BLOB NOT NULL) STRICT, WITHOUT ROWID")
        // A full disk cannot take the stamp, and a file without one is read all the same.
        try? DatabaseFormat.stamp(opened)
        connection = opened
        return opened
    }

    // MARK: Ending

    func shutdown() {
        // What is lost here the next session brings.
        flush()
        (isClosed, connection) = (true, nil)
    }

    func erase() {
        isClosed = true
        removeFile()
    }

    private func removeFile() {
        (connection, written, writtenAssignment) = (nil, nil, nil)
        SQLiteConnection.removeFile(path)
    }

    // MARK: Places

    private func damaged(_ what: String, _ why: String) -> SwarmError {
        SwarmError(.internal, "\(path): the \(what) is damaged (\(why)) and is ignored")
    }

    private static let headPlace = Place("head", kind: 3, [])

    private static func place(of key: String, _ fingerprint: UInt64) -> Place {
        var place = Place(key, kind: 4, [fingerprint])
        place.bytes += Array(key.utf8)
        return place
    }

    /// FNV-1a; the sum over all items does not depend on their order.
    private static func digest(_ key: String, _ fingerprint: UInt64) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in key.utf8 { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        for byte in fingerprint.bigEndianBytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return (hash ^ hash >> 29) &* 0x94D0_49BB_1331_11EB
    }
}

extension AssignmentKey {
    fileprivate var text: String {
        switch self {
        case .task(let id): "task/" + id
        case .network(let id): "network/" + id
        case .secret(let id): "secret/" + id
        case .config(let id): "config/" + id
        case .endpoints(let id): "endpoints/" + id
        }
    }

    fileprivate init?(text: String) {
        guard let slash = text.firstIndex(of: "/") else { return nil }
        let id = String(text[text.index(after: slash)...])
        switch text[..<slash] {
        case "task": self = .task(id)
        case "network": self = .network(id)
        case "secret": self = .secret(id)
        case "config": self = .config(id)
        case "endpoints": self = .endpoints(id)
        default: return nil
        }
    }
}
