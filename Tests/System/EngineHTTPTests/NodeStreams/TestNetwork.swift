import SwarmCore
import Synchronization
import Testing

@testable import EngineHTTP

/// A manager, the relay `relay` and the node `node`, whose calls a test can break.
final class TestNetwork: StreamNetwork {
    enum Fault: Sendable {
        case unreachable
        case tooOld
        /// The call arrives, but every other reply is lost.
        case losesReplies
    }

    private struct State {
        var servers: [String: StreamServer] = [:]
        var faults: [String: Fault] = [:]
        var calls = 0
    }

    /// The test ticks by hand. Failed calls are not repeated beyond one round.
    static var limits: StreamLimits {
        var limits = StreamLimits()
        (limits.tick, limits.retryPeriod) = (.seconds(3600), .zero)
        return limits
    }

    private let state = Mutex(State())

    /// The manager's client and the node's server, which runs `handler`.
    func start(
        _ limits: StreamLimits = TestNetwork.limits, _ handler: @escaping StreamServer.Handler
    ) -> (client: StreamClient, server: StreamServer) {
        let server = StreamServer(self, limits: limits)
        server.serve(with: handler)
        let relay = StreamServer(Direct(server: server), limits: limits)
        state.withLock { $0.servers = ["node": server, "relay": relay] }
        return (StreamClient(self, limits: limits), server)
    }

    /// Affects the manager's own calls to that hop.
    func set(_ fault: Fault?, for hop: String) { state.withLock { $0.faults[hop] = fault } }

    func hops(to node: String) -> [String] { ["relay", node] }

    func call(_ body: [UInt8], on hop: String, timeout: Duration) async throws(SwarmError) -> [UInt8] {
        let (server, fault, number) = state.withLock { state in
            state.calls += 1
            return (state.servers[hop], state.faults[hop], state.calls)
        }
        guard let server, fault != .unreachable else { throw SwarmError(.unavailable, "\(hop) is unreachable") }
        guard fault != .tooOld else { throw SwarmError(.unimplemented, "no such call") }
        let reply = await server.answer(body)
        if fault == .losesReplies, number % 2 == 0 { throw SwarmError(.deadlineExceeded, "the reply was lost") }
        return reply
    }

    private struct Direct: StreamNetwork {
        let server: StreamServer

        func hops(to node: String) -> [String] { [node] }
        func call(_ body: [UInt8], on hop: String, timeout: Duration) async -> [UInt8] { await server.answer(body) }
    }
}

/// Waits for up to a minute.
func eventually(
    _ what: Comment, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async -> Bool
) async throws {
    let deadline = ContinuousClock.now + .seconds(60)
    while await !condition() {
        try #require(ContinuousClock.now < deadline, what, sourceLocation: sourceLocation)
        try await Task.sleep(for: .milliseconds(1))
    }
}

/// A value that a handler sets and a test reads.
final class Shared<Value: Sendable>: Sendable {
    private let mutex: Mutex<Value>

    init(_ value: Value) { mutex = Mutex(value) }

    var value: Value { mutex.withLock { $0 } }
    func change(_ body: (inout Value) -> Void) { mutex.withLock { body(&$0) } }
}
