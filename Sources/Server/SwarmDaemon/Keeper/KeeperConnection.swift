import CLinux
import ContainerdRuntime
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// A blocking connection between the daemon and the keeper. A message is a 32-bit length, followed by JSON.
struct KeeperConnection: Sendable {
    /// For each step of the connecting side. The keeper waits for its daemon as long as that lives.
    static let timeoutSeconds: Int32 = 5
    private static let messageBytesMax: UInt32 = 256 << 20

    let socket: SharedDescriptor

    /// Nil if nothing listens at `path`.
    static func connect(to path: String) -> KeeperConnection? {
        SharedDescriptor(unsafe clinux_unix_connect(path, timeoutSeconds)).map(KeeperConnection.init)
    }

    var peerProcessID: Int32 { clinux_unix_peer(socket.number) }

    func send(_ message: KeeperMessage) throws {
        let json: Data = try JSONEncoder().encode(message.body)
        var bytes: [UInt8] = [24, 16, 8, 0].map { (shift: Int) in UInt8(truncatingIfNeeded: json.count >> shift) }
        bytes += json
        let numbers: [Int32] = message.descriptors.map(\.number)
        defer { withExtendedLifetime(message) {} }
        guard unsafe clinux_unix_send(socket.number, bytes, bytes.count, numbers, Int32(numbers.count)) == 0 else {
            throw Self.failure(errno)
        }
    }

    /// - Throws: `.unavailable` if the other process has closed the connection.
    func receive() throws -> KeeperMessage {
        let header: (bytes: [UInt8], descriptors: [SharedDescriptor]) = try read(count: 4)
        let length: UInt32 = header.bytes.reduce(0) { $0 << 8 | UInt32($1) }
        guard length <= Self.messageBytesMax else {
            throw SwarmError(.invalidArgument, "a message has \(length) bytes; the limit is \(Self.messageBytesMax)")
        }
        let json: Data = Data(try read(count: Int(length)).bytes)
        let body: KeeperMessage.Body = try JSONDecoder().decode(KeeperMessage.Body.self, from: json)
        guard header.descriptors.count == body.descriptorCount else {
            throw SwarmError(
                .invalidArgument, "a message has \(header.descriptors.count) descriptors, not \(body.descriptorCount)")
        }
        return KeeperMessage(body, header.descriptors)
    }

    private func read(count: Int) throws(SwarmError) -> (bytes: [UInt8], descriptors: [SharedDescriptor]) {
        var bytes: [UInt8] = Array(repeating: 0, count: count)
        var numbers: [Int32] = Array(repeating: -1, count: Int(CLINUX_UNIX_DESCRIPTORS_MAX))
        let error: Int32 = unsafe clinux_unix_receive(socket.number, &bytes, count, &numbers) == 0 ? 0 : errno
        let descriptors: [SharedDescriptor] = numbers.compactMap(SharedDescriptor.init)
        guard error == 0 else { throw Self.failure(error) }
        return (bytes, descriptors)
    }

    private static func failure(_ number: Int32) -> SwarmError {
        switch number {
        case EAGAIN: SwarmError(.deadlineExceeded, "no response within \(timeoutSeconds) s")
        case EPIPE, ECONNRESET: SwarmError(.unavailable, "the process has closed its connection")
        default: SwarmError(.internal, "the connection failed: \(SystemError(number))")
        }
    }
}

extension SharedDescriptor {
    /// Waits until one of the descriptors can be read, and returns the first such. -1 waits without a limit.
    static func firstReadable(of descriptors: [SharedDescriptor], milliseconds: Int32) -> SharedDescriptor? {
        var requests: [pollfd] = descriptors.map { pollfd(fd: $0.number, events: Int16(POLLIN), revents: 0) }
        while unsafe poll(&requests, nfds_t(descriptors.count), milliseconds) < 0, errno == EINTR {}
        return requests.firstIndex { $0.revents != 0 }.map { descriptors[$0] }
    }

    func isReadable(withinMilliseconds limit: Int32) -> Bool {
        Self.firstReadable(of: [self], milliseconds: limit) != nil
    }
}
