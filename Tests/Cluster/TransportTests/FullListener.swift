import Glibc
import SwarmCore

/// A port at which one connection waits to be accepted and no other has room: the kernel ignores who asks, as a machine
/// does that is cut off.
final class FullListener: Sendable {
    let port: UInt16
    private let listener: Int32
    private let waiting: Int32

    init() throws {
        listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        waiting = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isFull = withUnsafeMutablePointer(to: &address) { [listener, waiting] pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, length) == 0 && listen(listener, 0) == 0
                    && getsockname(listener, $0, &length) == 0 && connect(waiting, $0, length) == 0
            }
        }
        port = UInt16(bigEndian: address.sin_port)
        guard isFull else { throw SwarmError(.unavailable, "no full port: errno \(errno)") }
    }

    deinit {
        close(listener)
        close(waiting)
    }

    /// The inodes of the sockets that wait for an answer: state 2, SYN_SENT, in proc_net_tcp.
    var ignoredSockets: Set<Substring> {
        guard let table = fopen("/proc/net/tcp", "r") else { return [] }
        defer { fclose(table) }
        let digits = String(port, radix: 16, uppercase: true)
        let sought = "0100007F:" + String(repeating: "0", count: 4 - digits.count) + digits + " 02 "
        var line = [CChar](repeating: 0, count: 512)
        var found: Set<Substring> = []
        while fgets(&line, Int32(line.count), table) != nil {
            guard strstr(line, sought) != nil else { continue }
            found.insert(String(decoding: line.map { UInt8($0) }, as: UTF8.self).split(separator: " ")[9])
        }
        return found
    }
}
