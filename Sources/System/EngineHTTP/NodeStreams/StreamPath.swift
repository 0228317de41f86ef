import HostSystem
import SwarmCore
import Synchronization

/// Brings one stream's calls to its node. It keeps the hop that worked last, and tries the others when that fails.
final class StreamPath: Sendable {
    private static let retryDelay: Duration = .milliseconds(250)

    let client: StreamClient
    private let node: String
    private let id: String
    private let lastHop = Mutex<String?>(nil)
    private let place: AsyncPool.Place
    private let isClosed = Atomic(false)

    /// Takes over one of the client's places.
    init(to node: String, _ client: StreamClient, _ place: AsyncPool.Place) {
        self.place = place
        var generator = SystemRandomNumberGenerator()
        (self.node, self.client, id) = (node, client, Identifier.random(using: &generator))
    }

    /// If the node does not receive this, it drops the stream when the lease ends.
    func close() {
        guard !isClosed.exchange(true, ordering: .relaxed) else { return }
        place.release()
        guard let hop = lastHop.withLock({ $0 }) else { return }
        Task { _ = try? await send(StreamCall(operation: .close, stream: id), through: hop) }
    }

    func call(
        _ operation: StreamCall.Operation, _ sequence: UInt64 = 0, _ messages: [StreamMessage] = []
    ) async throws(SwarmError) -> StreamReply {
        let call = StreamCall(operation: operation, stream: id, sequence: sequence, messages: messages)
        var failure: SwarmError?
        if let hop = lastHop.withLock({ $0 }), let reply = try await attempt(call, hop, &failure) { return reply }
        // A new stream fails after one round. An open one outlasts a lost connection or relay.
        let deadline = ContinuousClock.now + (operation == .open ? .zero : client.limits.retryPeriod)
        while true {
            for hop in await client.network.hops(to: node) {
                if let reply = try await attempt(call, hop, &failure) { return reply }
            }
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: Self.retryDelay)) != nil else {
                throw failure ?? SwarmError(.unavailable, "there is no path to the node")
            }
        }
    }

    /// Returns nil if another hop may succeed.
    private func attempt(
        _ call: StreamCall, _ hop: String, _ failure: inout SwarmError?
    ) async throws(SwarmError) -> StreamReply? {
        guard !isClosed.load(ordering: .relaxed) else { throw SwarmError(.unavailable, "the stream was closed") }
        let problem: SwarmError
        do throws(SwarmError) {
            let reply = try await send(call, through: hop)
            guard case .failure(let error) = reply else {
                lastHop.withLock { $0 = hop }
                return reply
            }
            problem = error
        } catch {
            // A relay's own failure tells nothing about the node.
            guard hop == node else { return nil }
            problem = error
        }
        guard problem.code == .unavailable || problem.code == .deadlineExceeded else { throw problem }
        failure = failure ?? problem
        return nil
    }

    private func send(_ call: StreamCall, through hop: String) async throws(SwarmError) -> StreamReply {
        var call = call
        call.relayTo = hop == node ? "" : node
        let timeout = client.limits.callTimeout * (hop == node ? 1 : 2)
        return try StreamReply(decoding: await client.network.call(call.encoded, on: hop, timeout: timeout))
    }
}
