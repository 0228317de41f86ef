import CNetlink
import Glibc
import LoadBalancer
import Overlay
import SwarmCore

/// A bound socket that keeps other processes of the host from taking a published port.
///
/// The host's rules redirect packets before they would reach it. It listens only while a ``PortRelay`` serves it.
final class PortReservation: Sendable {
    let descriptor: Int32?

    /// - Throws: `.conflict` when another process holds the port.
    init(_ key: PublishedPort.Key) throws(SwarmError) {
        descriptor =
            switch key.transport {
            case .tcp: try Self.bind(key, SOCK_STREAM)
            case .udp: try Self.bind(key, SOCK_DGRAM)
            // Few kernels have SCTP sockets, and binding one loads a module: nothing to reserve.
            case .sctp: nil
            }
    }

    deinit { if let descriptor { close(descriptor) } }

    private static func bind(_ key: PublishedPort.Key, _ type: __socket_type) throws(SwarmError) -> Int32? {
        let kind = Int32(type.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        // Both families at once, unless the port is on one address or the kernel has no IPv6.
        let dualStack = key.address == nil ? socket(AF_INET6, kind, 0) : -1
        guard dualStack >= 0 || key.ipv6Address == nil else { throw systemError("open an IPv6 socket for port \(key)") }
        let descriptor = dualStack >= 0 ? dualStack : socket(AF_INET, kind, 0)
        guard descriptor >= 0 else { throw systemError("reserve port \(key)") }
        func set(_ level: Int32, _ option: Int32, _ value: Int32) {
            var value = value
            _ = unsafe setsockopt(descriptor, level, option, &value, 4)
        }
        func bind<Address>(_ address: Address) -> Int32 {
            unsafe withUnsafeBytes(of: address) { raw in
                unsafe Glibc.bind(
                    descriptor, raw.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(raw.count))
            }
        }
        // Only during the bind: the closed connections of a server that has just stopped are no conflict.
        if key.transport == .tcp { set(SOL_SOCKET, SO_REUSEADDR, 1) }
        let status: Int32
        if dualStack >= 0 {
            set(Int32(IPPROTO_IPV6), IPV6_V6ONLY, key.ipv6Address == nil ? 0 : 1)
            var address = sockaddr_in6()
            if let bound = key.boundIPv6Address {
                set(Int32(IPPROTO_IP), IP_FREEBIND, 1)
                unsafe withUnsafeMutableBytes(of: &address.sin6_addr) { unsafe $0.copyBytes(from: bound.bytes) }
            }
            (address.sin6_family, address.sin6_port) = (sa_family_t(AF_INET6), key.port.bigEndian)
            status = bind(address)
        } else {
            // The address may come later, as a failover address does.
            set(Int32(IPPROTO_IP), IP_FREEBIND, 1)
            var address = sockaddr_in()
            (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), key.port.bigEndian)
            address.sin_addr.s_addr = (key.address?.value ?? 0).bigEndian
            status = bind(address)
        }
        guard status != 0 else {
            set(SOL_SOCKET, SO_REUSEADDR, 0)
            return descriptor
        }
        let (isInUse, failure) = (errno == EADDRINUSE, systemError("reserve port \(key)"))
        close(descriptor)
        guard isInUse else { throw failure }
        if key.transport == .tcp, isOnlySourcePort(key.port) { return nil }
        throw SwarmError(.conflict, "port \(key) is already in use by another process on this host")
    }

    /// Whether the port is held only by connections, with no server listening. The kernel gives outgoing connections
    /// ports from 32768 up, and publishing one of those does not disturb them.
    private static func isOnlySourcePort(_ port: UInt16) -> Bool {
        let listening: Substring = "0A"
        let tables = ["tcp", "tcp6"].compactMap { Sysctl.readFile("/proc/thread-self/net/" + $0) }
        let states: [Substring] = tables.flatMap { $0.split(separator: "\n") }.compactMap { line in
            let fields = line.split(separator: " ", maxSplits: 4)
            return fields.count > 3 && UInt16(fields[1].suffix(4), radix: 16) == port ? fields[3] : nil
        }
        return !states.isEmpty && !states.contains(listening)
    }
}
