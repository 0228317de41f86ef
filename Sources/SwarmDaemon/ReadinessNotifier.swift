import Logging
import NIOCore
import NIOPosix

/// Notifies systemd, as sd_notify(3) describes, so that `systemctl start` returns only when clients can connect.
actor ReadinessNotifier {
    private let socket: String?
    private let logger: Logger
    private var pendingListeners: Int

    /// - Parameters:
    ///   - socket: The value of `NOTIFY_SOCKET`, which is nil without systemd.
    ///   - listeners: How many listeners must start first.
    ///   - logger: Receives the error if the notification fails.
    init(socket: String?, listeners: Int, logger: Logger) {
        (self.socket, pendingListeners, self.logger) = (socket, listeners, logger)
    }

    func listenerStarted() async {
        pendingListeners -= 1
        guard pendingListeners == 0, let socket else { return }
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
