import HostSystem
import NIOCore
import SwarmCore
import SwarmNode
import Synchronization

/// The events that one listener has not taken yet.
///
/// Listeners share the newest events, so together they hold no more than the slowest. One that was cut off holds older
/// events for as long as it stays connected, and so keeps them only while `leftovers` has room.
final class EventBacklog: Sendable {
    static let bytesMax = 16 << 20

    /// Events that are told together.
    struct Batch: Sendable {
        let events: [SwarmEvent]
        /// An estimate of their memory.
        let bytes: Int

        init(_ events: [SwarmEvent]) {
            self.events = events
            bytes = events.reduce(0) { total, event in
                event.attributes.reduce(total + 256 + event.action.utf8.count) {
                    $0 + 64 + $1.key.utf8.count + $1.value.utf8.count
                }
            }
        }
    }

    private struct State {
        var batches = CircularBuffer<Batch>(initialCapacity: 1)
        var bytes = 0
        var isCutOff = false
        var place: AsyncPool.Place?
    }

    private let state = Mutex(State())
    private let leftovers: AsyncPool
    private let bell = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(leftovers: AsyncPool) { self.leftovers = leftovers }

    /// A listener that is too far behind is cut off instead.
    func add(_ batch: Batch) {
        let isAdded = state.withLock { state in
            let hasRoom = state.batches.count < EventHub.backlogMax && state.bytes < Self.bytesMax
            guard hasRoom, !state.isCutOff else { return false }
            state.batches.append(batch)
            state.bytes += batch.bytes
            return true
        }
        if isAdded { bell.continuation.yield() } else { cutOff() }
    }

    func cutOff() {
        state.withLock { state in
            guard !state.isCutOff else { return }
            state.isCutOff = true
            state.place = try? leftovers.take(for: .admin, weight: state.bytes)
            if state.place == nil { state.batches = CircularBuffer(initialCapacity: 1) }
        }
        bell.continuation.finish()
    }

    /// Nil at the end, or when the task is cancelled. It allows one caller at a time.
    func next() async -> [SwarmEvent]? {
        var rings = bell.stream.makeAsyncIterator()
        repeat { if let events = takeFirst() { return events } } while await rings.next() != nil
        return takeFirst()
    }

    private func takeFirst() -> [SwarmEvent]? {
        state.withLock { state in
            let batch = state.batches.popFirst()
            state.bytes -= batch?.bytes ?? 0
            return batch?.events
        }
    }
}
