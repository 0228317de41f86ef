import NIOCore
import NIOSSL

/// Copies bytes between a pair of local streams and one connection to the daemon.
package enum StdioProxy {
    /// Returns when the daemon closes the connection. The end of the input closes only the sending direction, so
    /// that `exec -i` still receives its output.
    package static func run(_ client: EngineClient, input: CInt, output: ([UInt8]) -> Void) async throws {
        try await ExecConnection.connect(client).executeThenClose { inbound, outbound in
            // A blocking read cannot be cancelled, so this task is not awaited.
            let sender = Task {
                defer { outbound.finish() }
                for try await part in FileBytes(descriptor: input) { try await outbound.write(part) }
            }
            defer { sender.cancel() }
            do {
                for try await part in inbound { output(Array(part.readableBytesView)) }
            } catch NIOSSLError.uncleanShutdown {
                // HTTP's own framing shows whether the response was complete.
            }
        }
    }
}
