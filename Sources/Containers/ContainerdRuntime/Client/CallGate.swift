import GRPCCore
import SwarmCore
import Synchronization

/// Holds calls to containerd back during a planned restart, and lets those that have begun end first.
final class CallGate: Sendable {
    private static let pause: Duration = .milliseconds(20)
    /// How long the gate stays closed for calls that have begun.
    private static let drainTimeout: Duration = .seconds(5)

    enum Kind {
        case short
        /// Moves a layer, which may take minutes, and cannot always be repeated.
        case transfer
        /// Waits or reads without end, and its caller resumes it.
        case resumable

        init(_ method: MethodDescriptor) {
            switch method.method {
            case "Wait", "Subscribe", "Read": self = .resumable
            case "Write", "Apply", "Diff": self = .transfer
            default: self = .short
            }
        }
    }

    private struct State {
        var isClosed: Bool = false
        var calls: [Kind: Int] = [:]
    }

    private let state: Mutex<State> = Mutex(State())

    /// Returns when the call may begin. Before a `timeout` is used up, it throws an error on which callers repeat.
    func enter(_ kind: Kind, timeout: Duration?) async throws {
        var waited: Duration = .zero
        while !tryToEnter(kind) {
            if let timeout, timeout > Self.drainTimeout, waited > timeout / 2 {
                throw RPCError(code: .unavailable, message: "containerd is being restarted")
            }
            waited += try await ContinuousClock().measure { try await Task.sleep(for: Self.pause) }
        }
    }

    private func tryToEnter(_ kind: Kind) -> Bool {
        state.withLock { state in
            if !state.isClosed { state.calls[kind, default: 0] += 1 }
            return !state.isClosed
        }
    }

    func leave(_ kind: Kind) { state.withLock { $0.calls[kind, default: 0] -= 1 } }

    /// Returns false, and stays open, if calls are still under way. With `isForced` it closes all the same.
    func close(isForced: Bool) async -> Bool {
        let isClosed: Bool = state.withLock { state in
            state.isClosed = isForced || state.calls[.transfer, default: 0] == 0
            return state.isClosed
        }
        guard isClosed else { return false }
        let deadline: ContinuousClock.Instant = .now + Self.drainTimeout
        while state.withLock({ $0.calls[.short, default: 0] > 0 }) {
            guard .now < deadline, !Task.isCancelled else {
                if !isForced { open() }
                return isForced
            }
            try? await Task.sleep(for: Self.pause)
        }
        return true
    }

    func open() { state.withLock { $0.isClosed = false } }
}
