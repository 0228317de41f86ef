import Overlay
import SwarmCore
import Synchronization

/// Deletes the TCP flows that lead to tasks that have ended.
///
/// Conntrack misses the end of some connections, such as one whose reset crosses a response. It then keeps the flow for
/// minutes or days, and would send the next connection from that client port to the same address.
final class EndedTaskSweep: Sendable {
    /// Starts to delete a network's flows that pass the test, and returns the work.
    typealias Deletion = @Sendable (String, @escaping @Sendable (Flow) -> Bool) async -> [Task<Void, Never>]

    private struct State {
        var ended = EndedTasks()
        var isRunning: Bool = false
    }

    /// Each walk reads all TCP flows of a network. The pauses let the tasks of an update share walks, and limit those
    /// to a tenth of the time.
    private static let shortestPause: Duration = .seconds(1)
    private static let pauseFactor: Int = 9

    private let state = Mutex(State())

    func update(from old: DesiredNetworking, to new: DesiredNetworking, delete: @escaping Deletion) {
        let starts: Bool = state.withLock { state in
            state.ended.update(from: old, to: new)
            return !state.ended.addresses.isEmpty && !exchange(&state.isRunning, with: true)
        }
        if starts { Task { await run(delete) } }
    }

    private func run(_ delete: Deletion) async {
        while let batch = nextBatch() {
            let start: ContinuousClock.Instant = .now
            for (network, addresses) in batch {
                let walks: [Task<Void, Never>] = await delete(network) { [self] flow in
                    // A new task may have taken the address while the walk waited for its turn.
                    flow.isRedirected && addresses.contains(flow.answerer)
                        && state.withLock { $0.ended.addresses[network]?.contains(flow.answerer) == true }
                }
                for walk in walks { await walk.value }
                state.withLock { $0.ended.remove(addresses, on: network) }
            }
            try? await Task.sleep(for: max(Self.shortestPause, start.duration(to: .now) * Self.pauseFactor))
        }
    }

    private func nextBatch() -> [String: Set<IPv4Address>]? {
        state.withLock { state in
            state.isRunning = !state.ended.addresses.isEmpty
            return state.isRunning ? state.ended.addresses : nil
        }
    }
}
