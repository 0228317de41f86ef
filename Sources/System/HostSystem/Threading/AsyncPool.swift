package import SwarmCore
import Synchronization

/// A `SharedPool` for any thread, which keeps its deadlines.
package final class AsyncPool: Sendable {
    /// Gets each new reason for a wait, and nil when a wait ends with a place.
    package typealias Observer = @Sendable (PoolWait?) -> Void

    /// A held claim. It is released at the latest with its last reference.
    package final class Place: Sendable {
        private let pool: AsyncPool
        fileprivate let id: UInt64
        private let timer = Mutex<Task<Void, Never>?>(nil)

        fileprivate init(_ pool: AsyncPool) {
            self.pool = pool
            id = pool.lastID.add(1, ordering: .relaxed).newValue
        }

        deinit { release() }

        /// May be called more than once.
        package func release() {
            timer.withLock { $0?.cancel() }
            pool.release(id)
        }

        /// Releases the place when `body` has ended. Cancels `body` at the pool's deadline.
        package func run<Value: Sendable>(
            _ body: @escaping @Sendable () async throws(SwarmError) -> Value
        ) async throws(SwarmError) -> Value {
            defer { release() }
            guard let hold = pool.limits.hold else { return try await body() }
            let result = await withTaskGroup(of: Result<Value, SwarmError>?.self) {
                group -> Result<Value, SwarmError>? in
                group.addTask {
                    do throws(SwarmError) { return .success(try await body()) } catch { return .failure(error) }
                }
                group.addTask {
                    try? await Task.sleep(for: hold)
                    return nil
                }
                let first: Result<Value, SwarmError>? = await group.next() ?? nil
                group.cancelAll()
                if let first { return first }
                let late: Result<Value, SwarmError>? = await group.next() ?? nil
                if case .failure? = late, !Task.isCancelled { return nil }
                return late
            }
            guard let result else { throw pool.limits.overdue }
            return try result.get()
        }

        /// Calls `end` if the place is still held after the pool's deadline. It has to end the work.
        package func whenOverdue(_ end: @escaping @Sendable (SwarmError) -> Void) {
            guard let hold = pool.limits.hold else { return }
            let task = Task { [pool, id] in
                guard (try? await Task.sleep(for: hold)) != nil else { return }
                if pool.state.withLock({ $0.pool.holds(id) }) { end(pool.limits.overdue) }
            }
            timer.withLock { $0 = task }
        }
    }

    private struct State {
        var pool: SharedPool<UInt64>
        /// A stream ends when its claim is granted.
        var waiters: [UInt64: (reason: PoolWait, changes: AsyncStream<PoolWait>.Continuation)] = [:]
    }

    package let limits: PoolLimits
    private let state: Mutex<State>
    private let lastID = Atomic<UInt64>(0)

    package init(_ limits: PoolLimits) {
        self.limits = limits
        state = Mutex(State(pool: SharedPool(limits)))
    }

    /// The weight of all held claims.
    package var used: Int { state.withLock { $0.pool.used } }

    /// Takes a place without waiting.
    /// - Throws: `.resourceExhausted` if none is free for this owner.
    package func take(for owner: PoolOwner, weight: Int = 1) throws(SwarmError) -> Place {
        let place = Place(self)
        if let wait = state.withLock({ $0.pool.take(place.id, for: owner, weight: weight) }) { throw wait.refusal }
        return place
    }

    /// Waits for a place.
    /// - Throws: `.resourceExhausted` if the owner's queue is full or the wait too long; `.unavailable` if cancelled.
    package func wait(
        for owner: PoolOwner, weight: Int = 1, onWait: Observer = { _ in }
    ) async throws(SwarmError) -> Place {
        let cancelled = SwarmError(.unavailable, "it was cancelled while it waited for other \(limits.name)")
        guard !Task.isCancelled else { throw cancelled }
        let place = Place(self)
        let (changes, sink) = AsyncStream<PoolWait>.makeStream(bufferingPolicy: .bufferingNewest(1))
        let outcome: SharedPool<UInt64>.Outcome = state.withLock { state in
            let outcome: SharedPool<UInt64>.Outcome = state.pool.claim(place.id, for: owner, weight: weight)
            if case .waiting(let reason) = outcome { state.waiters[place.id] = (reason, sink) }
            return outcome
        }
        switch outcome {
        case .granted: return place
        case .refused(let reason): throw reason.refusal
        case .waiting(let reason): onWait(reason)
        }
        let timer = Task { [limits] in
            try? await Task.sleep(for: limits.wait)
            sink.finish()
        }
        defer { timer.cancel() }
        for await reason in changes { onWait(reason) }
        let failure: SwarmError? = Task.isCancelled ? cancelled : state.withLock { $0.pool.wait(of: place.id) }?.timeout
        if let failure {
            place.release()
            throw failure
        }
        onWait(nil)
        return place
    }

    /// Waits for a place, and holds it until `body` has ended. Cancels `body` at the deadline for holding.
    package func run<Value: Sendable>(
        for owner: PoolOwner, weight: Int = 1, onWait: Observer = { _ in },
        _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await wait(for: owner, weight: weight, onWait: onWait).run(body)
    }

    private func release(_ id: UInt64) {
        // A stream is resumed outside the lock, because that takes the lock of its task.
        var granted: [AsyncStream<PoolWait>.Continuation] = []
        var changed: [(reason: PoolWait, changes: AsyncStream<PoolWait>.Continuation)] = []
        state.withLock { state in
            guard state.waiters.removeValue(forKey: id) != nil || state.pool.holds(id) else { return }
            granted = state.pool.release(id).compactMap { state.waiters.removeValue(forKey: $0)?.changes }
            for (id, reason) in state.pool.waits {
                guard let waiter = state.waiters[id], waiter.reason != reason else { continue }
                state.waiters[id] = (reason, waiter.changes)
                changed.append((reason, waiter.changes))
            }
        }
        for changes in granted { changes.finish() }
        for (reason, changes) in changed { changes.yield(reason) }
    }
}
