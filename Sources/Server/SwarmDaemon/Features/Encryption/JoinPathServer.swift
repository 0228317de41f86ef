import ClusterSecurity
import LinuxNetwork
import NIOPosix
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A manager's side of ``JoinPath``: it says where its tunnels end, and answers probes.
@NodeLoop
final class JoinPathServer {
    struct Request: Codable, Sendable {
        var token: String
        var probe: Probe?
    }

    /// Asks the manager to exchange datagrams with the caller for a few seconds.
    struct Probe: Codable, Sendable {
        var nonce: UInt64
        var address: IPv4Address
        /// The caller's first WireGuard port. Nil tests VXLAN's port on a private link.
        var wireGuardPort: UInt16?
    }

    struct Answer: Codable, Sendable {
        var ends: NodeKeys
        var dataPathPort: UInt16
        var wireGuardPort: UInt16
        var seenAddress: String
        /// False while the swarm still sends clear text over public links.
        var requiresEncryption: Bool
        /// Why the manager cannot run WireGuard.
        var missingWireGuard: String?
    }

    nonisolated static let call = NodeCall<Anyone, Request, Answer>("encryption.path")
    private static let maximumProbes = 256

    private let context: NodeContext
    private let driver: NodeDriver
    private var probes = 0

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    /// Only a caller with a join token gets an answer, so that no stranger makes the manager send datagrams.
    func answer(_ request: Request, from caller: String) async throws(SwarmError) -> Answer {
        let store: ObjectStore = try await driver.read()
        guard let tokens = store.cluster?.joinTokens, let record = driver.session?.record, let ends = record.tunnelEnds
        else { throw SwarmError(.unavailable, SwarmText.preparing) }
        _ = try JoinTokenPair(worker: tokens.worker, manager: tokens.manager).role(of: request.token)
        var answer = Answer(
            ends: ends, dataPathPort: record.dataPathPort, wireGuardPort: context.configuration.wireGuard.port,
            seenAddress: HostAndPort.host(of: caller), requiresEncryption: store.linkEncryption != .offered)
        guard let asked = request.probe else { return answer }
        if let port = asked.wireGuardPort {
            answer.missingWireGuard = await context.ports.encryptor?.missingImplementation()
            try start(
                LinkProbe(wireGuardAt: asked.address, port: port, ownPort: answer.wireGuardPort, nonce: asked.nonce))
        } else if LinkProbeSocket.source(towards: asked.address) == ends.address {
            try start(LinkProbe(vxlanAt: asked.address, port: record.dataPathPort, nonce: asked.nonce))
        }
        return answer
    }

    private func start(_ probe: LinkProbe) throws(SwarmError) {
        guard probes < Self.maximumProbes else {
            throw SwarmError(.notLeader, "the manager is busy with other joins; try again")
        }
        probes += 1
        Task {
            _ = try? await probe.run(for: JoinPath.publicTimeout + .seconds(1), on: context.clock, staysToAnswer: true)
            probes -= 1
        }
    }
}

extension LinkProbe {
    /// Returns the other side's ports that did not answer in time.
    @NodeLoop func run(
        for limit: Duration, on clock: any NodeClock, staysToAnswer: Bool = false
    ) async throws(SwarmError) -> [UInt16] {
        let (socket, deadline): (LinkProbeSocket, Instant) = (try LinkProbeSocket(), clock.now() + limit)
        var probe: LinkProbe = self
        repeat {
            // The last round reads what came while the loop was busy.
            let isLast: Bool = clock.now() >= deadline
            socket.exchange(&probe)
            if isLast || probe.closedPorts.isEmpty && !staysToAnswer { break }
        } while await clock.sleep(for: .milliseconds(50))
        return probe.closedPorts
    }
}

extension OverlayEncryptor {
    /// Why this node could not create a WireGuard device.
    func missingImplementation() async -> String? {
        guard snapshot?.isWorking != true else { return nil }
        return try? await NIOThreadPool.singleton.runIfActive { [configuration] in
            WireGuardMesh.missingImplementation(configuration)
        }
    }
}
