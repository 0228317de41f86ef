import Glibc
import NIOCore

/// Tells a closed port from a firewall's rejection, although both fail with `ECONNREFUSED`.
///
/// Only the first is a TCP segment. NIO closes a socket that fails to connect before its counters can be read.
enum ResetProbe {
    /// The index of `tcpi_segs_in` among the 32-bit words of Linux's `tcp_info`, which Glibc's version lacks.
    private static let segmentsInIndex: Int = 35
    private static let pollInterval: Duration = .milliseconds(10)

    /// Returns whether the machine answers a new connection with a reset.
    static func isReset(by target: SocketAddress, within timeout: Duration) async -> Bool {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
        let descriptor: Int32 = socket(target.protocol.rawValue, type, 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        _ = unsafe target.withSockAddr { unsafe connect(descriptor, $0, socklen_t($1)) }
        for _ in 0...Int(timeout / pollInterval) {
            var state = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            if unsafe poll(&state, 1, 0) > 0 {
                return state.revents & Int16(POLLHUP) != 0 && hasReceivedSegment(descriptor)
            }
            try? await Task.sleep(for: pollInterval)
        }
        return false
    }

    private static func hasReceivedSegment(_ descriptor: Int32) -> Bool {
        var words = [UInt32](repeating: 0, count: segmentsInIndex + 1)
        var size = socklen_t(words.count * MemoryLayout<UInt32>.size)
        _ = unsafe getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &words, &size)
        return words[segmentsInIndex] > 0
    }
}
