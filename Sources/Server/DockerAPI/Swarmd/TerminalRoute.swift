package import EngineHTTP
import NIOHTTP1
import Ports
import SwarmCore
package import SwarmNode

/// Starts an exec on a WebSocket, because a browser cannot take over an HTTP connection.
///
/// The client sends the process's input. Each message of the server starts with a ``Channel``.
package struct TerminalRoute: Sendable {
    private enum Channel: UInt8 {
        case stdout = 1
        case stderr = 2
        /// The last message: JSON with `ExitCode` or `Error`.
        case result = 3
    }

    private let routes: EngineRoutes
    private let hangUp: @Sendable (String) async -> Void

    /// `hangUp` sends SIGHUP to the exec with the given ID, if it still runs.
    package init(_ node: any ControlPlane, hangUp: @escaping @Sendable (String) async -> Void) {
        (routes, self.hangUp) = (EngineRoutes(node: node), hangUp)
    }

    package func add(to router: inout Router) {
        router.on(.GET, "/swarmd/exec/{id}/ws", access: .exec, stacks: .filtered) { request in
            let visible = routes.local(to: request)
            let exec = try await visible.exec(request.capture("id"))
            let container = try await visible.container(exec.containerID)
            // An admin may have created the exec, and its ID is no secret.
            try await routes.checkExec(in: container, isPrivileged: exec.request.privileged, request)
            return try WebSocket.accept(request) { try await run(exec, in: container, on: $0) }
        }
    }

    private func run(_ exec: ExecInfo, in container: ContainerInfo, on socket: WebSocket) async throws {
        let streams: any ProcessStreams
        do throws(SwarmError) {
            let options = ExecStart(isDetached: false, consoleSize: exec.request.consoleSize)
            streams = try await routes.node.runtime.startExec(exec.id, options)
        } catch {
            return try await send(.result, Array("{\"Error\":\(JSONString.quoted(error.description))}".utf8), socket)
        }
        defer {
            streams.detach()
            // Nobody can attach again, so every closed tab would leave a shell behind.
            Task { await hangUp(exec.id) }
        }
        await routes.tell("exec_start: " + EngineRoutes.shown(exec.request.command), container, ["execID": exec.id])
        try await send(.stdout, [], socket)
        let hasOutputEnded = try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask {
                try await socket.read { bytes in
                    // The output goes on when the process has closed its input.
                    if exec.request.attachStdin { try? await streams.write(bytes) }
                    return true
                }
                return false
            }
            group.addTask {
                for try await (stream, bytes) in streams.output {
                    let isWanted = stream == .stderr ? exec.request.attachStderr : exec.request.attachStdout
                    if isWanted { try await send(stream == .stderr ? .stderr : .stdout, bytes, socket) }
                }
                return true
            }
            defer { group.cancelAll() }
            return try await group.next() == true
        }
        guard hasOutputEnded, !Task.isCancelled else { return }
        try await send(.result, Array("{\"ExitCode\":\(try await streams.wait())}".utf8), socket)
    }

    private func send(_ channel: Channel, _ bytes: [UInt8], _ socket: WebSocket) async throws {
        try await socket.write([channel.rawValue] + bytes)
    }
}
