import CLinux
import EngineHTTP
import Glibc
import HostSystem
import LinuxNetwork
import Logging
import SwarmCore

/// Serves routes on the loopback interface of one task.
struct LoopbackServer: Sendable {
    let context: NodeContext
    /// The path of the task's network namespace.
    let namespace: String
    let port: UInt16
    let maximumClients: Int

    /// Runs until it is cancelled. `user` is for the log.
    @concurrent func serve(_ router: Router, for user: String) async {
        // It would announce the namespace as a Unix socket.
        var logger: Logger = context.logger
        logger.logLevel = max(logger.logLevel, .notice)
        repeat {
            do {
                let descriptor: Int32 = try openInNetworkNamespace(namespace, bindLoopback)
                var listener: Listener = Listener(
                    .open(path: namespace, descriptor: descriptor), router: router, commonHeaders: [], logger: logger)
                listener.maximumClients = maximumClients
                return try await listener.run()
            } catch {
                context.logger.warning("cannot listen for \(user)", metadata: ["error": "\(error)"])
            }
        } while await context.clock.sleep(for: .seconds(5))
    }

    @Sendable private func bindLoopback() throws(SwarmError) -> Int32 {
        let descriptor: Int32 = clinux_bind_loopback(port)
        if descriptor >= 0 { return descriptor }
        let reason: String = ProbeConnection.Failure(errno).reason
        throw SwarmError(.unavailable, "cannot bind port \(port)", cause: reason)
    }
}
