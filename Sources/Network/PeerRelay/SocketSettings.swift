import Glibc
import HostSystem
import NIOCore
import SwarmCore

/// The options of the relay's sockets. Call these on the channel's event loop.
enum SocketSettings {
    private static let soOriginalDestination: SocketOptionName = 80
    /// A connection whose receiver has stopped holds about two reads, so only a few get the large ones.
    private static let readBytes = (small: 16 << 10, large: 256 << 10)
    private static let largeReads = AsyncPool(
        PoolLimits("relayed connections with large buffers", places: 64, share: 64, reserved: 0, hold: nil))

    /// An idle connection to a machine that has vanished ends after 30 s.
    static func prepare(_ channel: any Channel, isLink: Bool) throws {
        guard let options = channel.syncOptions else { return }
        try options.setOption(.allowRemoteHalfClosure, value: !isLink)
        try options.setOption(.recvAllocator, value: allocator(upTo: readBytes.small))
        try options.setOption(.writeBufferWaterMark, value: .init(low: readBytes.small / 2, high: readBytes.small))
        try options.setOption(.maxMessagesPerRead, value: 2)
        try options.setOption(.socketOption(.so_keepalive), value: 1)
        for (name, value) in [(TCP_NODELAY, 1), (TCP_KEEPIDLE, 15), (TCP_KEEPINTVL, 5), (TCP_KEEPCNT, 3)] {
            try options.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: SocketOptionValue(value))
        }
    }

    /// Lets a busy connection read more at a time. Returns nil if too many others do.
    static func enlargeReads(of channel: any Channel) -> AsyncPool.Place? {
        guard let place = try? largeReads.take(for: .admin) else { return nil }
        try? channel.syncOptions?.setOption(.recvAllocator, value: allocator(upTo: readBytes.large))
        return place
    }

    private static func allocator(upTo bytes: Int) -> AdaptiveRecvByteBufferAllocator {
        AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 2048, maximum: bytes)
    }

    /// Sets `SO_LINGER` to on, with no time.
    static func resetOnClose(_ channel: any Channel) {
        let linger: (Int32, Int32) = (1, 0)
        _ = (channel as? any SocketOptionProvider)?
            .unsafeSetSocketOption(level: SocketOptionLevel(SOL_SOCKET), name: SO_LINGER, value: linger)
    }

    /// The destination of a connection before nftables redirected it.
    static func originalDestination(of channel: any Channel) async -> (address: IPv4Address, port: UInt16)? {
        /// The layout of `sockaddr_in`.
        struct Address: Sendable {
            var family: UInt16, port: UInt16, address: UInt32, padding: UInt64
        }
        let found: EventLoopFuture<Address>? = (channel as? any SocketOptionProvider)?
            .unsafeGetSocketOption(level: SocketOptionLevel(IPPROTO_IP), name: soOriginalDestination)
        guard let raw = try? await found?.get() else { return nil }
        return (IPv4Address(UInt32(bigEndian: raw.address)), UInt16(bigEndian: raw.port))
    }
}
