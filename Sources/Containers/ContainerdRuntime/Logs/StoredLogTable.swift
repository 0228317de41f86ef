import Ports
import SwarmCore

/// The descriptions of kept logs, in two blocks of memory.
///
/// A description lives for days. With an allocation for each of its texts, it would keep several pages of the heap from
/// being returned, long after all else on them was freed.
struct StoredLogTable: RandomAccessCollection, Sendable {
    struct Row {
        let createdAt: Timestamp
        let removedAt: Timestamp?
        let bytes: Int
        fileprivate let containerBytes: Int
        fileprivate var place: Range<Int>
    }

    /// UTF-8 never has this byte.
    private static let separator: UInt8 = 0xff

    private(set) var rows: [Row] = []
    /// For each row, the container and then its other texts.
    private var texts: [UInt8] = []

    var startIndex: Int { 0 }
    var endIndex: Int { rows.count }
    var usedBytes: Int { rows.reduce(0) { $0 + $1.bytes } }

    subscript(index: Int) -> StoredLog {
        let row = rows[index]
        let fields = texts[row.place].split(separator: Self.separator, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        var log = StoredLog()
        (log.container, log.task, log.taskName) = (fields[0], fields[1], fields[2])
        (log.service, log.serviceName, log.node) = (fields[3], fields[4], fields[5])
        log.stack = fields.dropFirst(6).first
        (log.createdAt, log.removedAt, log.bytes) = (row.createdAt, row.removedAt, row.bytes)
        return log
    }

    func matching(_ isWanted: (Row) -> Bool) -> [StoredLog] { indices.filter { isWanted(rows[$0]) }.map { self[$0] } }

    func index(ofContainer container: String) -> Int? { rows.firstIndex { self.container(of: $0) == container } }

    private func container(of row: Row) -> String {
        String(decoding: texts[row.place.prefix(row.containerBytes)], as: UTF8.self)
    }

    mutating func append(_ log: StoredLog) {
        let fields = [log.container, log.task, log.taskName, log.service, log.serviceName, log.node, log.stack]
        let start = texts.count
        texts += fields.compactMap { $0?.utf8 }.joined(separator: [Self.separator])
        rows.append(
            Row(
                createdAt: log.createdAt, removedAt: log.removedAt, bytes: log.bytes,
                containerBytes: log.container.utf8.count, place: start..<texts.count))
    }

    mutating func remove(containers: Set<String>) {
        guard !containers.isEmpty else { return }
        var (kept, end) = (0, 0)
        for index in rows.indices where !containers.contains(container(of: rows[index])) {
            if kept < index {
                let own = Array(texts[rows[index].place])
                rows[kept] = rows[index]
                rows[kept].place = end..<end + own.count
                texts.replaceSubrange(rows[kept].place, with: own)
            }
            (kept, end) = (kept + 1, rows[kept].place.upperBound)
        }
        rows.removeLast(rows.count - kept)
        texts.removeLast(texts.count - end)
        if rows.isEmpty { self = StoredLogTable() }
    }
}
