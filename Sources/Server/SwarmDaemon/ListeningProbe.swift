import NIOCore
import NIOPosix
import SwarmCore

/// Whether this machine lets swarmd listen where it is told to, found out before anybody counts on it.
enum ListeningProbe {
    /// Listens at both places at once, as the transports will, and leaves them again.
    static func check(_ peers: (host: String, port: UInt16), gossipPort: UInt16) async throws(SwarmError) {
        let streams = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        let datagrams = DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        var channels: [any Channel] = []
        var failure: SwarmError?
        do {
            channels.append(try await streams.bind(host: peers.host, port: Int(peers.port)).get())
            channels.append(try await streams.bind(host: "0.0.0.0", port: Int(gossipPort)).get())
            channels.append(try await datagrams.bind(host: "0.0.0.0", port: Int(gossipPort)).get())
        } catch {
            let place = channels.isEmpty ? "\(peers.host):\(peers.port)" : "0.0.0.0:\(gossipPort)"
            failure = SwarmError(
                .failedPrecondition,
                "cannot listen at \(place): check that no other swarmd is running and that the address belongs to this "
                    + "host",
                cause: "\(error)")
        }
        for channel in channels { try? await channel.close().get() }
        if let failure { throw failure }
    }
}
