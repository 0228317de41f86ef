import Logging
import NIOCore
import NIOPosix
import SwarmCore

/// Notifies systemd, as sd_notify(3) describes, so that `systemctl start` returns only when clients can connect.
struct ReadinessNotifier {
    /// The value of `NOTIFY_SOCKET`, which is nil without systemd.
    var socket: String?
    var logger: Logger

    func notify() async {
        guard let socket else { return }
        do {
            let channel = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connect(unixDomainSocketPath: socket).get()
            defer { channel.close(promise: nil) }
            try await channel.writeAndFlush(ByteBuffer(string: "READY=1")).get()
        } catch {
            logger.warning("failed to notify systemd", metadata: ["socket": "\(socket)", "error": "\(error)"])
        }
    }
}
