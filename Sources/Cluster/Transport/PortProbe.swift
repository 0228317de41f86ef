import Glibc
import NIOCore
import NIOPosix

/// Tests whether another node's TCP port accepts connections.
package enum PortProbe {
    package static func accepts(_ host: String, port: UInt16, within timeout: Duration) async -> Bool {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(TimeAmount(timeout))
        guard let address = try? SocketAddress(ipAddress: host, port: Int(port)),
            let channel = try? await bootstrap.connect(to: address).get()
        else { return false }
        // After a reset, the other daemon never sees the connection, and so logs no failed handshake.
        try? await (channel as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0)).get()
        channel.close(promise: nil)
        return true
    }
}
