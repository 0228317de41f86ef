import Ports
import SwarmCore
import SwarmModel

/// Holds the lines of several tasks until no earlier line can arrive.
struct LogMerger: Sendable {
    private struct Queue {
        var entries: ArraySlice<(time: Timestamp, line: GatheredLine)> = []
        var bytes = 0
    }

    /// Only those that hold lines.
    private var queues: [ObjectID: Queue] = [:]

    var isEmpty: Bool { queues.isEmpty }

    var bytes: Int { queues.values.reduce(0) { $0 + $1.bytes } }

    func bytes(of task: ObjectID) -> Int { queues[task]?.bytes ?? 0 }

    /// The times of one queue must not decrease.
    mutating func add(_ entries: [(time: Timestamp, line: GatheredLine)], to task: ObjectID) {
        guard !entries.isEmpty else { return }
        let held = queues[task] ?? Queue()
        queues[task] = Queue(
            entries: (Array(held.entries) + entries)[...], bytes: held.bytes + Self.bytes(of: entries[...]))
    }

    /// Removes the lines up to `limit`, or all for nil, and returns them oldest first.
    mutating func take(through limit: Timestamp?) -> [GatheredLine] {
        var taken: [(time: Timestamp, line: GatheredLine)] = []
        for (task, queue) in queues {
            let due = queue.entries.prefix { $0.time <= limit ?? $0.time }
            guard !due.isEmpty else { continue }
            taken += due
            let rest = queue.entries.dropFirst(due.count)
            queues[task] = rest.isEmpty ? nil : Queue(entries: rest, bytes: queue.bytes - Self.bytes(of: due))
        }
        // The sort is stable, so one task's lines of equal time keep their order.
        return taken.sorted { $0.time == $1.time ? $0.line.task < $1.line.task : $0.time < $1.time }.map(\.line)
    }

    private static func bytes(of entries: ArraySlice<(time: Timestamp, line: GatheredLine)>) -> Int {
        entries.reduce(0) { $0 + $1.line.line.text.count + LogLine.overheadBytes }
    }
}
