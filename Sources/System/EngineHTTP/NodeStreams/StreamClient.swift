import HostSystem
package import SwarmCore
import Synchronization

/// Opens a manager's streams to nodes, and limits their number.
package final class StreamClient: Sendable {
    let network: any StreamNetwork
    let limits: StreamLimits
    private let pool: AsyncPool

    package init(_ network: any StreamNetwork, limits: StreamLimits = StreamLimits()) {
        (self.network, self.limits) = (network, limits)
        pool = AsyncPool(
            PoolLimits(
                "this manager's streams to other nodes", places: limits.perManager, share: limits.share,
                reserved: limits.reserved, adminShare: limits.perManager, hold: nil))
    }

    package var count: Int { pool.used }

    /// Opens a stream. An urgent one may use the reserved places, and any other uses the owner's share.
    package func open(
        to node: String, isUrgent: Bool, for owner: PoolOwner = .noStack
    ) async throws(SwarmError) -> ClientStream {
        let stream = ClientStream(StreamPath(to: node, self, try pool.take(for: isUrgent ? .admin : owner)))
        try await stream.open()
        return stream
    }
}

/// The manager's end of a stream. One task may send while another receives.
///
/// Cancelling either task closes the stream, and so does releasing it.
package final class ClientStream: Sendable {
    private struct State {
        var sent: UInt64 = 0
        var received: UInt64 = 0
        var unread: ArraySlice<StreamMessage> = []
    }

    private let path: StreamPath
    private let state = Mutex(State())
    private let renewal: Task<Void, Never>

    fileprivate init(_ path: StreamPath) {
        self.path = path
        // While a slow client holds up the reads, nothing else tells the node that the stream is in use.
        renewal = Task {
            while (try? await Task.sleep(for: path.client.limits.tick)) != nil { _ = try? await path.call(.renew) }
        }
    }

    deinit { close() }

    package func close() {
        renewal.cancel()
        path.close()
    }

    fileprivate func open() async throws(SwarmError) { _ = try await path.call(.open) }

    /// Waits while the node's queue is full. Returns false if the node needs no more input.
    @discardableResult
    package func send(_ messages: [StreamMessage]) async throws(SwarmError) -> Bool {
        var rest = messages[...]
        while !rest.isEmpty {
            let batch = StreamMessage.batch(of: rest, limit: StreamLimits.batchBytes(openStreams: path.client.count))
            let reply = try await call(.write, state.withLock { $0.sent }, batch)
            guard reply == .done else { return false }
            state.withLock { $0.sent += UInt64(batch.count) }
            rest = rest.dropFirst(batch.count)
        }
        return true
    }

    /// Waits for the node's next message.
    package func receive() async throws(SwarmError) -> StreamMessage {
        while true {
            if let message = state.withLock({ $0.unread.popFirst() }) { return message }
            guard case .messages(let messages) = try await call(.read, state.withLock { $0.received }, []) else {
                throw SwarmError(.invalidArgument, "the node answered a read without messages")
            }
            state.withLock { state in
                state.received += UInt64(messages.count)
                state.unread = messages[...]
            }
        }
    }

    /// A call cannot be cancelled, but the node answers it at once when the stream is closed.
    private func call(
        _ operation: StreamCall.Operation, _ sequence: UInt64, _ messages: [StreamMessage]
    ) async throws(SwarmError) -> StreamReply {
        while true {
            let result: Result<StreamReply, SwarmError> = await withTaskCancellationHandler {
                do throws(SwarmError) { return .success(try await path.call(operation, sequence, messages)) } catch {
                    return .failure(error)
                }
            } onCancel: {
                close()
            }
            let reply = try result.get()
            if reply != .again { return reply }
        }
    }
}
