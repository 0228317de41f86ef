import Glibc
package import Membership
import NIOCore
import NIOPosix
package import SwarmNode

/// Whether a machine is there at all, by what its kernel says to a connection: accepted and refused are both answers.
package enum HostProbe {
    /// What a machine answers within `timeout`; nil when this one could not ask.
    package static func ask(_ address: PeerAddress, within timeout: Duration) async -> HostAnswer? {
        guard let target = try? SocketAddress(ipAddress: address.host, port: Int(address.port)) else { return nil }
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(TimeAmount(timeout))
        do {
            let channel = try await bootstrap.connect(to: target).get()
            // A reset, not a farewell: the kernel there forgets the question.
            if let options = channel as? any SocketOptionProvider {
                try? await options.setSoLinger(linger(l_onoff: 1, l_linger: 0)).get()
            }
            channel.close(promise: nil)
            return .accepted
        } catch let error as IOError {
            return switch error.errnoCode {
            // Fencing takes a refusal as proof that the daemon is not running.
            case ECONNREFUSED, ECONNRESET: await ResetProbe.isReset(by: target, within: timeout) ? .refused : .accepted
            case EHOSTUNREACH, ENETUNREACH, ETIMEDOUT: .silent
            default: nil
            }
        } catch ChannelError.connectTimeout { return .silent } catch { return nil }
    }

    /// Lets the kernel go on answering for a daemon that is paused, however often it is asked.
    ///
    /// Connections wait for their daemon in a queue, and once that is full the machine is silent, as if it were dead:
    /// five nodes filled it within eight seconds. Whoever says nothing, as a question does, takes no place in it.
    static func answering(_ server: ServerBootstrap) -> ServerBootstrap {
        server.serverChannelOption(.backlog, value: 4096)
            .serverChannelOption(.tcpOption(.init(rawValue: TCP_DEFER_ACCEPT)), value: 3)
    }
}
