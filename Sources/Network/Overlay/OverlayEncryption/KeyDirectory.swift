package import SwarmCore

/// The leader's table of the nodes' public keys.
///
/// It lives in memory for one leadership. The nodes report to a new leader at once, and meanwhile keep what they know,
/// so neither an election nor a restored backup can bring back an old key.
package struct KeyDirectory: Sendable {
    private struct Entry: Sendable {
        var report: KeyReport
        var peersOnOldKey: Set<String>
        var version: UInt64
    }

    package private(set) var generation: KeyGeneration
    package private(set) var cursor: KeyCursor
    private var entries: [String: Entry] = [:]

    /// `id` must differ from that of every earlier directory.
    package init(id: UInt64, at time: Timestamp) {
        cursor = KeyCursor(directory: id, version: 0)
        generation = KeyGeneration(number: 1, startedAt: time)
    }

    /// By node ID.
    package var reports: [String: KeyReport] { entries.mapValues(\.report) }

    /// Records a node's report. Throws if it is malformed, or claims the address or a key of a node that is up.
    package mutating func record(
        _ report: KeyReport, of node: String, at time: Timestamp, isUp: (String) -> Bool
    ) throws(SwarmError) {
        guard entries[node]?.report != report else { return }
        try report.validate()
        let rivals = entries.filter { $0.key != node && $0.value.report.node.conflicts(with: report.node) }
        if let holder = rivals.keys.sorted().first(where: isUp) {
            throw SwarmError(
                .conflict,
                "node \(holder) already uses the data-path address \(report.node.address) or the same WireGuard key; "
                    + "give each node its own --data-path-addr")
        }
        for (id, rival) in rivals { store(KeyReport(node: NodeKeys(address: rival.report.node.address)), of: id) }
        store(report, of: node)
        guard let known = report.generation, known.number >= generation.number else { return }
        let startedAt = min(known.startedAt, known.number == generation.number ? generation.startedAt : time)
        generation = KeyGeneration(number: known.number, startedAt: startedAt)
    }

    private mutating func store(_ report: KeyReport, of node: String) {
        cursor.version += 1
        entries[node] = Entry(report: report, peersOnOldKey: Set(report.peersOnOldKey), version: cursor.version)
    }

    /// Drops the nodes that left the swarm. The others learn of that from their assignments.
    package mutating func keepOnly(where isMember: (String) -> Bool) {
        for node in entries.keys where !isMember(node) { entries[node] = nil }
    }

    package func update(for node: String, since known: KeyCursor?) -> KeyUpdate {
        let version = known.flatMap { $0.directory == cursor.directory ? $0.version : nil } ?? 0
        let changed = entries.filter { $0.key != node && $0.value.version > version }
        return KeyUpdate(
            cursor: cursor, generation: generation,
            peers: changed.mapValues {
                KeyUpdate.Peer(node: $0.report.node, usesOldKey: $0.peersOnOldKey.contains(node))
            })
    }

    // MARK: Rotation

    /// The nodes that are up and still need the previous generation to reach each other, sorted.
    ///
    /// A node has room for two keys, so another rotation would interrupt their traffic.
    package func unfinishedNodes(isUp: (String) -> Bool) -> [String] {
        entries.filter { id, entry in
            guard isUp(id), let newest = entry.report.node.keys.last else { return false }
            return newest.generation < generation.number || entry.peersOnOldKey.contains(where: isUp)
        }.keys.sorted()
    }

    /// The members that are down, and that others reach only with the previous generation, sorted.
    ///
    /// Their tasks may still run, and would lose their traffic at another rotation.
    package func absentNodes(isUp: (String) -> Bool, isMember: (String) -> Bool) -> [String] {
        Set(entries.filter { isUp($0.key) }.values.flatMap(\.peersOnOldKey)).filter { isMember($0) && !isUp($0) }
            .sorted()
    }

    package func isRotationDue(every interval: Duration, at time: Timestamp) -> Bool {
        // A date this far in the future is from a clock that was ahead.
        time - generation.startedAt >= interval || generation.startedAt - time > max(interval, .seconds(3600))
    }

    package mutating func rotate(at time: Timestamp) {
        generation = KeyGeneration(number: generation.number + 1, startedAt: time)
        cursor.version += 1
    }
}
