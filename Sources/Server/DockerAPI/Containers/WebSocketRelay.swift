import EngineHTTP
import Ports

/// Connects a WebSocket to a container's streams. Output is not multiplexed, as in Docker.
struct WebSocketRelay: Sendable {
    var streams: any ProcessStreams
    var takesInput: Bool
    var wanted: (stdout: Bool, stderr: Bool)
    /// Nil unless the container has a terminal.
    var detachKeys: [UInt8]?

    /// Returns when the output ends, the client closes, or the client presses the detach keys.
    func run(_ socket: WebSocket) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await feed(from: socket) }
            group.addTask {
                for try await (stream, bytes) in streams.output where stream == .stderr ? wanted.stderr : wanted.stdout
                {
                    try await socket.write(bytes)
                }
            }
            try await group.next()
            group.cancelAll()
        }
    }

    private func feed(from socket: WebSocket) async throws {
        var keys = detachKeys.map { DetachKeys($0) }
        try await socket.read { bytes in
            guard takesInput else { return true }
            let (passed, isPressed) = keys?.receive(bytes) ?? (bytes, false)
            // The output goes on when the process has closed its input.
            if !passed.isEmpty { try? await streams.write(passed) }
            return !isPressed
        }
        if takesInput, detachKeys == nil, !Task.isCancelled { await streams.closeInput() }
    }
}
