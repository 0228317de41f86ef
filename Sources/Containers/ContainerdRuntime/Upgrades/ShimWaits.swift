import CLinux
import ContainerdAPI
import Glibc
import SwiftProtobuf

/// Asks the shims themselves for their containers' exits, for the time in which no containerd runs.
///
/// A starting containerd deletes each task that has ended, and its exit status with it (containerd#6860).
struct ShimWaits: Sendable {
    typealias Exit = Containerd_Services_Tasks_V1_WaitResponse

    /// A shim answers one of them, and refuses the other.
    private static let services: [String] = ["containerd.task.v2.Task", "containerd.task.v3.Task"]
    /// ttrpc's header has the length and the stream, each in four bytes, then the kind of message and flags.
    private static let headerBytes: Int = 10

    private var sockets: [String: SharedDescriptor] = [:]

    /// Blocks for up to a second for each shim that is hung. `bundles` has a directory for each task.
    init(bundles: String) {
        for id in (try? Directory.names(in: bundles)) ?? [] where ContainerdRuntimeService.isContainerIdentifier(id) {
            let text: String? = ["bootstrap.json", "address"].lazy.compactMap {
                TextFile.read("\(bundles)/\(id)/\($0)")
            }
            .first
            guard let text, let scheme = text.firstRange(of: "unix://") else { continue }
            let path: String = String(text[scheme.upperBound...].prefix { $0 != "\"" && !$0.isWhitespace })
            guard let socket = unsafe SharedDescriptor(clinux_unix_connect(path, 1)) else { continue }
            let bytes: [UInt8] = Self.requests(for: id)
            if unsafe send(socket.number, bytes, bytes.count, Int32(MSG_NOSIGNAL)) > 0 { sockets[id] = socket }
        }
    }

    /// The containers that have ended so far. Call it once.
    func exits() -> [String: Exit] {
        sockets.compactMapValues { socket in
            var bytes: [UInt8] = [UInt8](repeating: 0, count: 4096)
            let count: Int = unsafe recv(socket.number, &bytes, bytes.count, Int32(MSG_DONTWAIT))
            return Self.exit(in: bytes.prefix(max(count, 0)))
        }
    }

    private static func requests(for id: String) -> [UInt8] {
        // A protobuf field of fewer than 128 bytes.
        func field(_ number: UInt8, _ bytes: some Collection<UInt8>) -> [UInt8] {
            [number << 3 | 2, UInt8(bytes.count)] + bytes
        }
        return services.enumerated().flatMap { (index: Int, service: String) -> [UInt8] in
            let request: [UInt8] = field(1, service.utf8) + field(2, "Wait".utf8) + field(3, field(1, id.utf8))
            let header: [UInt8] = [0, 0, 0, UInt8(request.count), 0, 0, 0, UInt8(2 * index + 1), 1, 0]
            return header + request
        }
    }

    private static func exit(in received: ArraySlice<UInt8>) -> Exit? {
        var rest: ArraySlice<UInt8> = received
        while rest.count >= headerBytes {
            let length: Int = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            let body: [UInt8] = Array(rest.dropFirst(headerBytes).prefix(length))
            rest = rest.dropFirst(headerBytes + length)
            // A response has the layout of `Any`: a status, which is empty on success, and a payload.
            guard body.count == length, let response = try? Google_Protobuf_Any(serializedBytes: body),
                response.typeURL.isEmpty, !response.value.isEmpty
            else { continue }
            return try? Exit(serializedBytes: [UInt8](response.value))
        }
        return nil
    }
}
