import NIOCore
import NIOSSL
import SwarmCore

/// Copies bytes between a pair of local streams and one connection to the daemon.
package enum StdioProxy {
    /// Returns when the daemon closes the connection. The end of the input closes only the sending direction, so
    /// that `exec -i` still receives its output.
    package static func run(_ client: EngineClient, input: CInt, output: ([UInt8]) -> Void) async throws {
        try await ExecConnection.connect(client).executeThenClose { inbound, outbound in
            var reader = inbound.makeAsyncIterator()
            if let token = client.token { try await limit(to: token, client.host, &reader, outbound) }
            // A blocking read cannot be cancelled, so this task is not awaited.
            let sender = Task {
                defer { outbound.finish() }
                for try await part in FileBytes(descriptor: input) { try await outbound.write(part) }
            }
            defer { sender.cancel() }
            do {
                while let part = try await reader.next() { output(Array(part.readableBytesView)) }
            } catch NIOSSLError.uncleanShutdown {
                // HTTP's own framing shows whether the response was complete.
            }
        }
    }

    /// Has the daemon apply the token to all later requests of this connection. One without tokens answers 404.
    private static func limit(
        to token: BearerToken, _ host: EngineHost,
        _ reader: inout NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator,
        _ outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>
    ) async throws {
        let lines = [
            "GET /swarmd/whoami HTTP/1.1", "Host: \(host.name)", "Authorization: \(token.header)",
            "X-Swarmd-Keep-Authorization: 1", "", "",
        ]
        try await outbound.write(ByteBuffer(string: lines.joined(separator: "\r\n")))
        // The body is one line of JSON.
        var body = try await ExecConnection.readHead(&reader)
        while body.last != UInt8(ascii: "\n") {
            guard body.count < ExecConnection.headBytesMax, let part = try await reader.next() else {
                throw SwarmError(.unavailable, "the daemon closed the connection before it confirmed the token")
            }
            body += part.readableBytesView
        }
    }
}
