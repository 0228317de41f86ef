import Glibc
import Synchronization

/// A connected UDP socket to an upstream server, read by the ``DatagramLoop``. It closes with its last reference.
///
/// It is not a NIO channel, because those handle no ICMP error except "port unreachable" on a connected socket.
final class UpstreamDatagramSocket: Sendable {
    /// A longer datagram is cut off, which makes the forwarder repeat the query over TCP.
    private static let maximumBytes = 8192
    /// A server that sends more datagrams than this for one query has failed.
    private static let maximumDatagrams = 32

    let descriptor: Int32
    private let receive: @Sendable ([UInt8]?) -> Void
    private let received = Atomic(0)

    /// Takes ownership of `descriptor`. `receive` is called with each datagram, and with nil on an error.
    init(_ descriptor: Int32, receive: @escaping @Sendable ([UInt8]?) -> Void) {
        (self.descriptor, self.receive) = (descriptor, receive)
    }

    deinit { close(descriptor) }

    func send(_ bytes: [UInt8]) {
        let count = unsafe Glibc.send(descriptor, bytes, bytes.count, 0)
        if count < 0 { receive(nil) }
    }

    /// - Returns: whether the socket should be read again.
    func readDatagram() -> Bool {
        var buffer = [UInt8](repeating: 0, count: Self.maximumBytes)
        let count = unsafe recv(descriptor, &buffer, Self.maximumBytes, 0)
        if count < 0, errno == EAGAIN || errno == EINTR { return true }
        let isUsable = count >= 0 && received.wrappingAdd(1, ordering: .relaxed).newValue <= Self.maximumDatagrams
        receive(isUsable ? Array(buffer.prefix(count)) : nil)
        return isUsable
    }
}
