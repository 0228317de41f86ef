package import SwarmCore
import Synchronization

/// Keeps a node's copy of the ``AccessTable``, under a short lease.
///
/// A copy is used only for ``lease`` after the node asked a quorum for it, and a change of the table is acknowledged
/// only after that time has passed. So every node enforces a change by the time its author gets the answer, a node that
/// is cut off verifies nothing, and most requests need no round trip.
package final class AccessTableCache: Sendable {
    /// Returns the table as of a moment after the call. It may return the given one if nothing has changed.
    package typealias Source = @Sendable (_ known: AccessTable) async throws(SwarmError) -> AccessTable
    private typealias Fetch = Task<Result<AccessTable, SwarmError>, Never>

    /// Nodes of all releases rely on this value.
    package static let lease: Duration = .milliseconds(250)
    private static let fetchesMax = 64

    private struct State {
        var table: AccessTable
        /// When the lease of `table` ends; nil until a quorum has confirmed one.
        var validUntil: Instant?
        var newestFetch: (validUntil: Instant, task: Fetch)?
        var runningFetches = 0
    }

    private let state: Mutex<State>
    private let source: Source
    private let save: @Sendable ([ClientCertificateRole]) -> Void
    let now: @Sendable () -> Instant

    /// Starts with the certificate roles that the node saved last. `save` gets their changes, and must not block.
    package init(
        certificates: [ClientCertificateRole] = [], now: @escaping @Sendable () -> Instant,
        save: @escaping @Sendable ([ClientCertificateRole]) -> Void = { _ in }, source: @escaping Source
    ) {
        state = Mutex(State(table: AccessTable(AccessTable.Contents(certificates: certificates))))
        (self.now, self.save, self.source) = (now, save, source)
    }

    /// Returns when no node uses a table from before the call. The margin allows for clocks that run at other rates.
    static func waitForLeases() async { try? await Task.sleep(for: lease * 1.2) }

    /// The newest table, however old it is.
    var lastKnown: AccessTable { state.withLock { $0.table } }

    /// The table, if its lease has not ended.
    var leased: AccessTable? {
        let now = now()
        return state.withLock { now < $0.validUntil ?? now ? $0.table : nil }
    }

    /// The table, if its lease ended less than `age` ago.
    func recent(within age: Duration) -> AccessTable? {
        let now = now()
        return state.withLock { state in state.validUntil.map { now < $0 + age } == true ? state.table : nil }
    }

    var remainingLease: Duration {
        let now = now()
        return state.withLock { max(.zero, ($0.validUntil ?? now) - now) }
    }

    /// A table with every change that was acknowledged before the call.
    package func current(within limit: Duration) async throws(SwarmError) -> AccessTable {
        if let leased { return leased }
        guard let fetch = joinOrStartFetch() else { throw Self.noAnswer }
        // A task group would wait for the fetch, which other callers share and which cannot be cancelled.
        let (results, continuation) = AsyncStream<Result<AccessTable, SwarmError>>.makeStream()
        Task { continuation.yield(await fetch.value) }
        let timer = Task {
            try? await Task.sleep(for: limit)
            continuation.finish()
        }
        defer { timer.cancel() }
        for await result in results { return try result.get() }
        throw Self.noAnswer
    }

    private static let noAnswer = SwarmError(.unavailable, "a quorum of the swarm's managers did not answer in time")

    private func joinOrStartFetch() -> Fetch? {
        let now = now()
        return state.withLock { state in
            if let newest = state.newestFetch, now < newest.validUntil { return newest.task }
            guard state.runningFetches < Self.fetchesMax else { return nil }
            let (known, validUntil) = (state.table, now + Self.lease)
            let task = Fetch { await self.fetch(known, validUntil: validUntil) }
            state.newestFetch = (validUntil, task)
            state.runningFetches += 1
            return task
        }
    }

    private func fetch(_ known: AccessTable, validUntil: Instant) async -> Result<AccessTable, SwarmError> {
        defer { state.withLock { $0.runningFetches -= 1 } }
        let table: AccessTable
        do { table = try await source(known) } catch { return .failure(error) }
        state.withLock { state in
            if let newer = state.validUntil, validUntil < newer { return }
            if table.contents.certificates != state.table.contents.certificates { save(table.contents.certificates) }
            (state.table, state.validUntil) = (table, validUntil)
        }
        return .success(table)
    }
}
