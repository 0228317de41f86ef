import ContainerdRuntime
package import EngineHTTP
import GRPCCore
import GRPCNIOTransportHTTP2TransportServices
import HostSystem
package import NIOCore
import SwarmCore
package import SwarmModel
import Synchronization

/// The sessions that clients hold open, so that the node can ask them for files, secrets and logins.
package final class Sessions: Sendable {
    /// The header that has a session's ID.
    package static let header: String = "x-docker-expose-session-uuid"
    /// A client opens its session and asks for its build at the same time.
    static let waitMax: Duration = .seconds(30)

    /// An ID names a session only for the caller that opened it.
    struct Key: Hashable {
        private var caller: Principal
        private var id: String

        /// Each connection may come from another process or port.
        init(_ id: String, of principal: Principal) {
            let identity: Principal.Identity =
                switch principal.identity {
                case .unix(let uid, _, _): .unix(uid: uid, gid: 0, pid: 0)
                case .certificate(let name, _): .certificate(name: name, address: "")
                case .tcp: .tcp(address: "")
                case .daemon: .daemon
                }
            caller = Principal(
                identity, role: principal.role, credential: principal.credential, stacks: principal.stacks)
            self.id = id
        }
    }

    private let open: Mutex<[Key: ClientSession]> = Mutex([:])
    private let places = AsyncPool(
        PoolLimits("build sessions on this node", places: 640, share: 256, reserved: 128, hold: nil))

    package init() {}

    /// Returns when the client ends the session.
    package func serve(
        _ id: String, of principal: Principal, within memory: CallerMemory,
        from input: some AsyncSequence<ByteBuffer, any Error> & Sendable, to output: BodyWriter
    ) async throws {
        guard principal.has(.build) else {
            // Its build is refused on the other connection. An error here would hide that reason.
            for try await _ in input {}
            return
        }
        let place: AsyncPool.Place = try places.take(for: principal.poolOwner)
        defer { place.release() }
        let key = Key(id, of: principal)
        try await Tunnel.run(from: input, to: output, within: memory) { [self] tunnel in
            let channel: Mutex<(any Channel)?> = Mutex(nil)
            let transport: HTTP2ClientTransport.WrappedChannel = try await .wrapping(config: Self.configuration) {
                let connection = try await tunnel.connect(facingClient: false, $0)
                channel.withLock { $0 = connection.channel }
                return connection
            }
            let session = ClientSession(GRPCClient(transport: transport), on: channel.withLock { $0 })
            let isNew: Bool = open.withLock { open in
                guard open[key] == nil else { return false }
                open[key] = session
                return true
            }
            guard isNew else { return }
            defer { open.withLock { $0[key] = nil } }
            try await session.client.runConnections()
        }
    }

    /// What a build whose context is in its request can ask of its session.
    package func inputs(_ id: String, of principal: Principal) -> SessionInputs? {
        open.withLock { $0[Key(id, of: principal)] }.map { SessionInputs(session: $0) }
    }

    func session(_ id: String, of principal: Principal) async throws(SwarmError) -> ClientSession {
        let end: ContinuousClock.Instant = .now + Self.waitMax
        repeat {
            if let session = open.withLock({ $0[Key(id, of: principal)] }) { return session }
        } while (try? await Task.sleep(for: .milliseconds(10))) != nil && .now < end
        throw SwarmError(
            .notFound,
            "cannot build: the client's session did not reach this node within \(Self.waitMax.components.seconds) s. "
                + "A proxy must send all connections of a client to one node, and pass on upgrades to h2c")
    }

    private static var configuration: HTTP2ClientTransport.WrappedChannel.Config {
        .defaults {
            // The window is the most that a transfer holds in memory.
            ($0.http2.authority, $0.http2.targetWindowSize) = ("localhost", 2 << 20)
            $0.channelDebuggingCallbacks.onCreateHTTP2Stream = LateWriteGuard.install
            $0.connection.maxIdleTime = nil
            $0.connection.keepalive = .init(
                time: Tunnel.pingInterval, timeout: Tunnel.silenceMax, allowWithoutCalls: false)
        }
    }
}
