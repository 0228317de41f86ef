import ContainerdRuntime
import EngineHTTP
import Glibc
import LibCrypto
import Logging
import SwarmCore
import SwarmModel
import Synchronization

/// The API sockets of services that have a role. A socket's path follows from its grant, so it survives restarts.
final class ServiceSockets: ServiceSocketProvider {
    /// A service gets fewer connections than the host, so that it cannot use up the daemon's descriptors.
    private static let clientsMax = 256
    /// Longer than the creation of a container can take.
    private static let idleTime: Duration = .seconds(600)

    private struct Socket: Sendable {
        var grant: APIGrant
        var address: Listener.Address
        /// Ends when the socket is to be closed.
        var lifetime: AsyncStream<Never>
    }

    private struct Entry {
        var lastUse: Instant
        var lifetime: AsyncStream<Never>.Continuation
    }

    let adminSockets: [String]
    let directory: String
    private let entries = Mutex<[APIGrant: Entry]>([:])
    /// Sockets that queue connections and wait to be served: at most one for each entry.
    private let opened = AsyncStream<Socket>.makeStream()

    init(runDirectory: String, adminSockets: [String]) {
        (directory, self.adminSockets) = (runDirectory + "/api", adminSockets)
    }

    func socket(for grant: APIGrant) throws(SwarmError) -> String {
        let path = path(of: grant)
        try entries.withLock { entries throws(SwarmError) in
            entries[grant]?.lastUse = SystemClock.now()
            guard entries[grant] == nil else { return }
            try StateDirectory.make(directory)
            let address: Listener.Address
            // Every user of the container may connect. On the host, only root can enter the directory.
            do { address = try .listening(on: path, mode: 0o666, group: nil) } catch {
                throw SwarmError(.internal, "cannot open the API socket of service \(grant.service)", cause: "\(error)")
            }
            let (lifetime, end) = AsyncStream<Never>.makeStream()
            entries[grant] = Entry(lastUse: SystemClock.now(), lifetime: end)
            opened.continuation.yield(Socket(grant: grant, address: address, lifetime: lifetime))
        }
        return path
    }

    func closeUnused() {
        let now = SystemClock.now()
        entries.withLock { entries in
            for (grant, entry) in entries where now - entry.lastUse > Self.idleTime {
                _ = unsafe unlink(path(of: grant))
                entry.lifetime.finish()
                entries[grant] = nil
            }
        }
    }

    /// Serves each socket from when it is opened until it is closed or the task is cancelled.
    func serve(logger: Logger, _ makeListener: @Sendable (APIGrant, Listener.Address) -> Listener) async {
        await withDiscardingTaskGroup { group in
            for await socket in opened.stream {
                var listener = makeListener(socket.grant, socket.address)
                listener.maximumClients = Self.clientsMax
                group.addTask { [listener] in await Self.run(listener, socket, logger) }
            }
        }
    }

    private static func run(_ listener: Listener, _ socket: Socket, _ logger: Logger) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                do { try await listener.run() } catch {
                    logger.error(
                        "cannot serve the API socket of a service",
                        metadata: ["service.name": "\(socket.grant.service)", "error": "\(error)"])
                }
            }
            for await _ in socket.lifetime {}
            group.cancelAll()
        }
    }

    private func path(of grant: APIGrant) -> String {
        let text = [grant.service, grant.role.rawValue, grant.stacks?.joined(separator: ",") ?? "*"]
        return "\(directory)/\(SHA256.digest(of: Array(text.joined(separator: "\n").utf8)).suffix(24)).sock"
    }
}
