import LibCrypto
import NIOCore
import NIOHTTP1
import SwarmCore

/// The server's end of a WebSocket, as two streams of bytes.
package struct WebSocket: Sendable {
    private let raw: RawConnection
    private let sendsText: Bool

    /// Returns the response that completes the handshake and then runs `serve`.
    package static func accept(
        _ request: Request, sendsText: Bool = false, serve: @escaping @Sendable (WebSocket) async throws -> Void
    ) throws(APIError) -> Response {
        let headers = request.head.headers
        guard headers[canonicalForm: "upgrade"].contains(where: { $0.lowercased() == "websocket" }),
            headers.first(name: "sec-websocket-version") == "13", let key = headers.first(name: "sec-websocket-key")
        else { throw APIError(.badRequest, "this route needs a WebSocket client (RFC 6455, version 13)") }
        let proof = Base64.encode(SHA1.digest(of: Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)))
        let answer: HTTPHeaders = [
            "Upgrade": "websocket", "Connection": "Upgrade",
            "Sec-WebSocket-Accept": String(decoding: proof, as: UTF8.self),
        ]
        return Response(
            .switchingProtocols, headers: answer,
            body: .hijack { raw in
                let socket = WebSocket(raw: raw, sendsText: sendsText)
                try await serve(socket)
                // Status 1000 is a normal closure.
                try await socket.send(opcode: 8, [0x03, 0xE8])
            })
    }

    package func write(_ bytes: [UInt8]) async throws {
        // A text frame must be valid UTF-8.
        try await send(
            opcode: sendsText ? 1 : 2, sendsText ? Array(String(decoding: bytes, as: UTF8.self).utf8) : bytes)
    }

    /// Passes on what the client sends, and answers its pings, until it closes or `receive` returns false.
    package func read(_ receive: ([UInt8]) async throws -> Bool) async throws {
        var decoder = WebSocketDecoder()
        for try await part in raw.input {
            for event in decoder.receive(Array(part.readableBytesView)) {
                switch event {
                case .data(let bytes): guard try await receive(bytes) else { return }
                case .ping(let bytes): try await send(opcode: 10, bytes)
                case .close, .invalid: return
                }
            }
        }
    }

    private func send(opcode: UInt8, _ payload: [UInt8]) async throws {
        var frame = ByteBuffer(integer: 0x80 | opcode)
        switch payload.count {
        case ..<126: frame.writeInteger(UInt8(payload.count))
        case ..<65_536: frame.writeMultipleIntegers(UInt8(126), UInt16(payload.count))
        default: frame.writeMultipleIntegers(UInt8(127), UInt64(payload.count))
        }
        frame.writeBytes(payload)
        try await raw.output.write(frame)
    }
}
