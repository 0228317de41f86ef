import EngineHTTP
import NIOCore
import Ports

/// Moves bytes both ways between a client and a process, until the process's output ends or the client presses its
/// detach keys; a client that only stops sending ends the process's input.
struct StreamRelay: Sendable {
    private enum End: Sendable { case input, output, detached }

    var streams: any ProcessStreams
    var takesInput: Bool
    var wanted: (stdout: Bool, stderr: Bool)
    var isTTY: Bool
    /// Only terminals have them; none are Docker's own.
    var detachKeys: [UInt8]

    /// - Returns: whether the client left by its detach keys.
    func run(_ raw: RawConnection) async throws -> Bool {
        try await withThrowingTaskGroup(of: End.self) { group in
            if takesInput {
                group.addTask {
                    // Input that the process no longer takes is not the connection's failure.
                    (try? await self.feed(raw.input)) ?? .input
                }
            }
            group.addTask {
                try await self.deliver(to: raw.output)
                return .output
            }
            while let end = try await group.next() {
                guard end != .input else { continue }
                group.cancelAll()
                return end == .detached
            }
            return false
        }
    }

    private func deliver(to output: BodyWriter) async throws {
        for try await (stream, bytes) in streams.output {
            let isWanted = stream == .stderr ? wanted.stderr : wanted.stdout
            guard isWanted || (isTTY && wanted.stderr) else { continue }
            try await output.write(ExecFraming.frame(stream, bytes, isTTY: isTTY))
        }
    }

    /// A terminal's input has no end: it goes on for the next client.
    private func feed(_ input: RequestBody) async throws -> End {
        var keys = DetachKeys(detachKeys)
        for try await part in input {
            let bytes = Array(part.readableBytesView)
            guard isTTY else {
                try await streams.write(bytes)
                continue
            }
            let (passed, isPressed) = keys.receive(bytes)
            if !passed.isEmpty { try await streams.write(passed) }
            if isPressed { return .detached }
        }
        let rest = keys.end()
        if !rest.isEmpty { try await streams.write(rest) }
        guard !Task.isCancelled, !isTTY else { return .input }
        await streams.closeInput()
        return .input
    }
}
