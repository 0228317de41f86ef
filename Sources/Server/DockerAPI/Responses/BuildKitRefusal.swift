import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmCore

/// Tells BuildKit's clients how to build here.
///
/// buildx shows no HTTP error from `/grpc`. Instead it starts BuildKit in a privileged container, and leaves the image
/// in that container's cache. So the connection is accepted, and each call gets a gRPC error, which buildx prints.
struct BuildKitRefusal {
    static let message =
        "swarmd has no BuildKit. Set DOCKER_BUILDKIT=0 to use its own builder, or run 'swarmctl build'."

    /// The most that a client may send on one connection.
    private static let inputBytesMax = 1 << 20
    private static let prefaceBytes = 24
    private static let frameHeaderBytes = 9

    /// HTTP/2's frame types and flags (RFC 9113, section 6).
    private enum Kind: UInt8 { case headers = 1, settings = 4 }
    private static let acknowledgement: UInt8 = 0x1
    private static let endOfStreamAndHeaders: UInt8 = 0x5

    private var input = ByteBuffer()
    private var bytesToSkip = prefaceBytes

    static func add(to router: inout Router) {
        router.on(.POST, "/session", access: .build, stacks: .shared, mayBlock: false) { _ in
            throw SwarmError(.unimplemented, message)
        }
        router.on(.POST, "/grpc", access: .build, stacks: .shared, mayBlock: false) { request in
            guard request.head.headers.first(name: "upgrade") == "h2c" else {
                throw SwarmError(.unimplemented, message)
            }
            return Response(
                .switchingProtocols, headers: ["Connection": "Upgrade", "Upgrade": "h2c"], body: .hijack(serve))
        }
    }

    @Sendable private static func serve(_ connection: RawConnection) async throws {
        var (refusal, total) = (BuildKitRefusal(), 0)
        try await connection.output.write(frame(.settings))
        for try await bytes in connection.input {
            total += bytes.readableBytes
            guard total <= inputBytesMax else { return }
            for answer in refusal.receive(bytes) { try await connection.output.write(answer) }
        }
    }

    /// The frames that answer these bytes. No payload is read, because every call gets the same answer.
    mutating func receive(_ bytes: ByteBuffer) -> [ByteBuffer] {
        input.writeImmutableBuffer(bytes)
        var answers: [ByteBuffer] = []
        while input.readableBytes >= bytesToSkip + Self.frameHeaderBytes {
            input.moveReaderIndex(forwardBy: bytesToSkip)
            guard let (lengthAndKind, flags, stream) = input.readMultipleIntegers(as: (UInt32, UInt8, UInt32).self)
            else { break }
            bytesToSkip = Int(lengthAndKind >> 8)
            switch Kind(rawValue: UInt8(truncatingIfNeeded: lengthAndKind)) {
            case .settings where flags & Self.acknowledgement == 0:
                answers.append(Self.frame(.settings, flags: Self.acknowledgement))
            case .headers:
                answers.append(Self.frame(.headers, flags: Self.endOfStreamAndHeaders, stream: stream, Self.error))
            default: break
            }
        }
        return answers
    }

    /// FAILED_PRECONDITION as literal fields (RFC 7541, section 6.2.2). This form holds texts of up to 126 bytes.
    private static let error: [UInt8] = [
        (":status", "200"), ("content-type", "application/grpc"), ("grpc-status", "9"), ("grpc-message", message),
    ].flatMap { (name: String, value: String) -> [UInt8] in
        [0] + [name, value].flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
    }

    private static func frame(
        _ kind: Kind, flags: UInt8 = 0, stream: UInt32 = 0, _ payload: [UInt8] = []
    ) -> ByteBuffer {
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(UInt32(payload.count) << 8 | UInt32(kind.rawValue), flags, stream)
        frame.writeBytes(payload)
        return frame
    }
}
