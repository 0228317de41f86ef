import SwarmCore
import Synchronization

/// Serves the streams that managers open to this node, and relays their calls for other nodes.
package actor StreamServer {
    /// Runs once for each stream. It is cancelled when the manager closes the stream or stops renewing it.
    package typealias Handler = @Sendable (ServedStream) async throws -> Void

    private final class Entry {
        var state = StreamState()
        var task: Task<Void, Never>?
        var waiters: [CheckedContinuation<Void, Never>] = []
        var idleTicks = 0

        func wake() {
            for waiter in waiters { waiter.resume() }
            waiters = []
        }
    }

    private let network: any StreamNetwork
    private let limits: StreamLimits
    private nonisolated let handler = Mutex<Handler?>(nil)
    private var entries: [String: Entry] = [:]
    private var ticks = 0
    /// Runs only while there are streams.
    private var timer: Task<Void, Never>?

    package init(_ network: any StreamNetwork, limits: StreamLimits = StreamLimits()) {
        (self.network, self.limits) = (network, limits)
    }

    /// Until this is called, the node refuses streams.
    package nonisolated func serve(with handler: @escaping Handler) { self.handler.withLock { $0 = handler } }

    package var count: Int { entries.count }

    // MARK: The manager's calls

    /// The caller must be a manager.
    package func answer(_ body: [UInt8]) async -> [UInt8] {
        do throws(SwarmError) {
            var call = try StreamCall(decoding: body)
            let node = call.relayTo
            guard !node.isEmpty else { return await perform(call).encoded }
            call.relayTo = ""
            return try await network.call(call.encoded, on: node, timeout: limits.callTimeout)
        } catch { return StreamReply.failure(error).encoded }
    }

    private func perform(_ call: StreamCall) async -> StreamReply {
        if call.operation == .open { return open(call.stream) }
        if call.operation == .close {
            remove(call.stream)
            return .done
        }
        let firstTick = ticks
        entries[call.stream]?.idleTicks = 0
        while let entry = entries[call.stream] {
            let couldSend = entry.state.canSend
            let reply: StreamReply?
            switch call.operation {
            case .write: reply = entry.state.write(call.messages, at: call.sequence)
            case .read:
                let limit = StreamLimits.batchBytes(openStreams: entries.count)
                reply = entry.state.read(from: call.sequence, limit: limit)
            case .open, .renew, .close: return .done
            }
            // Waking without a change would let two waiting calls wake each other without end.
            if reply != nil || entry.state.canSend != couldSend { entry.wake() }
            if let reply { return reply }
            guard ticks == firstTick, !Task.isCancelled else { return .again }
            await waitForChange(of: call.stream)
        }
        return .failure(SwarmError(.notFound, "the node's swarmd restarted, or lost contact with this manager"))
    }

    private func open(_ id: String) -> StreamReply {
        guard entries[id] == nil else { return .done }
        guard let handler = handler.withLock({ $0 }) else {
            return .failure(SwarmError(.unavailable, "swarmd is starting: try again in a moment"))
        }
        guard entries.count < limits.perNode else {
            let message = "a node serves at most \(limits.perNode) streams at a time: close some and retry"
            return .failure(SwarmError(.resourceExhausted, message))
        }
        let entry = Entry()
        entries[id] = entry
        entry.task = Task {
            var last = StreamMessage(.end)
            do { try await handler(ServedStream(id: id, server: self)) } catch {
                last = StreamMessage(.failure, Array("\(error)".utf8.prefix(StreamLimits.messageBytes)))
            }
            finish(id, with: last)
        }
        if timer == nil {
            timer = Task { while (try? await Task.sleep(for: limits.tick)) != nil { tick() } }
        }
        return .done
    }

    private func finish(_ id: String, with last: StreamMessage) {
        // After a removal, the name may belong to a new stream.
        guard !Task.isCancelled else { return }
        entries[id]?.state.send([last])
        closeInput(of: id)
    }

    private func remove(_ id: String) {
        guard let entry = entries.removeValue(forKey: id) else { return }
        entry.task?.cancel()
        entry.wake()
        if entries.isEmpty { timer.take()?.cancel() }
    }

    /// Ends the calls that wait, and drops the streams whose manager is gone.
    func tick() {
        ticks += 1
        for (id, entry) in entries {
            entry.idleTicks += 1
            if entry.idleTicks > limits.leaseTicks { remove(id) } else { entry.wake() }
        }
    }

    // MARK: The handler's calls

    fileprivate func receive(on id: String) async throws -> StreamMessage {
        while let entry = entries[id], !Task.isCancelled {
            if let message = entry.state.receive() {
                entry.wake()
                return message
            }
            await waitForChange(of: id)
        }
        throw CancellationError()
    }

    fileprivate func send(_ messages: [StreamMessage], on id: String) async throws {
        while let entry = entries[id], !Task.isCancelled {
            if entry.state.canSend {
                entry.state.send(messages)
                return entry.wake()
            }
            await waitForChange(of: id)
        }
        throw CancellationError()
    }

    fileprivate func closeInput(of id: String) {
        entries[id]?.state.closeInput()
        wake(id)
    }

    private func wake(_ id: String) { entries[id]?.wake() }

    /// Also returns when the task is cancelled.
    private func waitForChange(of id: String) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (waiter: CheckedContinuation<Void, Never>) in
                guard let entry = entries[id] else { return waiter.resume() }
                entry.waiters.append(waiter)
            }
        } onCancel: {
            Task { await self.wake(id) }
        }
    }
}

/// The node's end of a stream. The server sends the last message, `end` or `failure`, when the handler returns.
package struct ServedStream: Sendable {
    fileprivate let id: String
    fileprivate let server: StreamServer

    package func receive() async throws -> StreamMessage { try await server.receive(on: id) }

    /// Waits while the manager is a window behind. The messages of one call stay together.
    package func send(_ messages: [StreamMessage]) async throws { try await server.send(messages, on: id) }

    package func closeInput() async { await server.closeInput(of: id) }
}
