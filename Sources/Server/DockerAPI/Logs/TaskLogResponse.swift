package import EngineHTTP
package import LogGathering
import NIOCore
import NIOHTTP1
package import Ports
import SwarmCore
package import SwarmModel
package import SwarmNode

/// Checks a request for tasks' logs, and streams the lines in Docker's framing.
package struct TaskLogResponse {
    package typealias Deliver = @Sendable ([GatheredLine]) async throws -> Void

    package let options: LogOptions
    private let request: Request
    private let node: any ControlPlane

    package init(_ request: Request, _ node: any ControlPlane) throws {
        guard request.flag("stdout") || request.flag("stderr") else {
            throw SwarmError(.unknown, "Bad parameters: you must choose at least one stream")
        }
        var options = try LogFormat.options(request, now: node.now())
        options.search = try request.value("grep").map { try LogSearch($0, ignoresCase: request.flag("ignore-case")) }
        (self.options, self.request, self.node) = (options, request, node)
    }

    package var includesRemoved: Bool { request.flag("removed") }

    /// `names` has the tasks that clients can no longer look up.
    package func stream(
        hasTerminal: Bool = false, names: [ObjectID: String] = [:],
        _ gather: @escaping @Sendable (LogOptions, @escaping Deliver) async throws -> Void
    ) -> Response {
        let framer = TaskLogFramer(
            showsTime: request.flag("timestamps"), showsDetails: request.flag("details"), hasTerminal: hasTerminal,
            names: names, within: request.memory)
        return Response(
            .ok, headers: ExecFraming.headers(request, isTTY: hasTerminal),
            body: .stream { [node, options, memory = request.memory] writer in
                do {
                    try await CallerMemory.$current.withValue(memory) {
                        try await gather(options) { lines in
                            if framer.lacksDetails(of: lines) {
                                framer.loadDetails(of: lines, from: await node.snapshot())
                            }
                            let frames = framer.frames(lines)
                            if frames.readableBytes > 0 { try await writer.write(frames) }
                        }
                    }
                } catch let error as SwarmError where error.code == .resourceExhausted {
                    // Clients report a frame of this stream as the daemon's error.
                    try await writer.write(ExecFraming.frame(.system, Array(error.message.utf8), isTTY: hasTerminal))
                    throw error
                }
                let rest = framer.unfinishedFrames()
                if rest.readableBytes > 0 { try await writer.write(rest) }
            })
    }
}
