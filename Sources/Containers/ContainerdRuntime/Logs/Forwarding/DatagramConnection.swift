import Glibc
import LogDrivers
import NIOCore
import SwarmCore
import Synchronization

/// A connected UDP or Unix datagram socket.
///
/// UDP has no acknowledgements. Messages count as delivered if no ICMP error follows them shortly.
final class DatagramConnection: CollectorConnection {
    /// How long an ICMP error may take to come back.
    private static let errorDelay = Duration.milliseconds(100)
    /// UDP has no flow control either, so bursts stay below a receiver's default socket buffer of 208 KiB.
    private static let burstPause = Duration.milliseconds(5)
    private static let burstBytes = 96 * 1024
    /// What the receiver's kernel charges for a datagram beyond its data.
    private static let datagramOverheadBytes = 768

    private let descriptor: Int32
    private let isUDP: Bool
    /// Whether any message has got through. The first one is sent alone, as a probe.
    private let isProven = Atomic(false)

    private init(descriptor: Int32, isUDP: Bool) { (self.descriptor, self.isUDP) = (descriptor, isUDP) }

    deinit { Glibc.close(descriptor) }

    var isOpen: Bool { true }

    /// The socket is closed with the last reference to it.
    func close() {}

    static func open(_ address: CollectorAddress) async throws -> DatagramConnection {
        switch address {
        case .udp(let host, let port):
            let descriptor = try await BlockingWork.run { () throws(SwarmError) in try connect(host: host, port: port) }
            return DatagramConnection(descriptor: descriptor, isUDP: true)
        case .unixDatagram(let path):
            let descriptor = try unsafe SocketAddress(unixDomainSocketPath: path).withSockAddr { target, length in
                try unsafe connect(family: AF_UNIX, to: target, length: socklen_t(length))
            }
            return DatagramConnection(descriptor: descriptor, isUDP: false)
        default: throw SwarmError(.internal, "\(address) is not a datagram address")
        }
    }

    /// Prefers IPv4: with `localhost`, a published port is not reachable at `::1`.
    private static func connect(host: String, port: Int) throws(SwarmError) -> Int32 {
        var status: Int32 = 0
        for family in [AF_INET, AF_INET6] {
            var hints = unsafe addrinfo()
            unsafe hints.ai_family = family
            var found: UnsafeMutablePointer<addrinfo>?
            status = unsafe getaddrinfo(host, String(port), &hints, &found)
            guard status == 0, let first = unsafe found else { continue }
            defer { unsafe freeaddrinfo(first) }
            return try unsafe connect(family: family, to: first.pointee.ai_addr, length: first.pointee.ai_addrlen)
        }
        throw SwarmError(.unavailable, "cannot resolve \(host)", cause: unsafe String(cString: gai_strerror(status)))
    }

    private static func connect(
        family: Int32, to target: UnsafePointer<sockaddr>, length: socklen_t
    ) throws(SwarmError) -> Int32 {
        let descriptor = socket(family, Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw failure(errno) }
        guard unsafe Glibc.connect(descriptor, target, length) == 0 else {
            defer { Glibc.close(descriptor) }
            throw failure(errno)
        }
        return descriptor
    }

    func send(_ delivery: inout Delivery, timeout: Duration) async throws {
        let deadline = ContinuousClock.now + timeout
        var (count, bytes) = (0, 0)
        for message in delivery.remaining {
            for packet in message.packets {
                guard try await send(packet, deadline: deadline) else {
                    delivery.rejected += 1
                    break
                }
                bytes += packet.count + Self.datagramOverheadBytes
            }
            count += 1
            if isUDP {
                let (isProbe, isLast) = (!isProven.load(ordering: .relaxed), count == delivery.remaining.count)
                guard isProbe || isLast || bytes >= Self.burstBytes else { continue }
                // On shutdown the checkpoint still moves, so these messages are not repeated after the restart.
                try? await Task.sleep(
                    for: isProbe || (isLast && !delivery.isBacklog) ? Self.errorDelay : Self.burstPause)
                try checkForError()
                isProven.store(true, ordering: .relaxed)
            }
            delivery.remaining.removeFirst(count)
            (count, bytes) = (0, 0)
        }
    }

    /// Returns false if the datagram is too large.
    private func send(_ packet: [UInt8], deadline: ContinuousClock.Instant) async throws -> Bool {
        while unsafe Glibc.send(descriptor, packet, packet.count, Int32(MSG_NOSIGNAL)) < 0 {
            let code = errno
            if code == EMSGSIZE { return false }
            guard [EAGAIN, EINTR, ENOBUFS].contains(code) else { throw Self.failure(code) }
            guard .now < deadline else { throw Self.failure(ETIMEDOUT) }
            try await Task.sleep(for: .milliseconds(2))
        }
        return true
    }

    private func checkForError() throws(SwarmError) {
        var (code, length) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length)
        if code != 0 { throw Self.failure(code) }
    }

    private static func failure(_ code: Int32) -> SwarmError {
        SwarmError(.unavailable, unsafe String(cString: strerror(code)))
    }
}
