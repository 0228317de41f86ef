import Diagnostics
import Dispatching
import LinuxNetwork
import Membership
import NIOPosix
import Overlay
import SwarmCore
import SwarmModel
import SwarmNode
import Transport

/// This node's part in probing the paths between nodes.
///
/// A round has three calls: the targets listen, the sources probe them, and the targets report the frames that came.
@NodeLoop
final class PathProber {
    struct Probe: Codable, Sendable {
        var token: UInt64
        /// This node's number in the round.
        var sender: UInt32
        var targets: [ProbeAddresses]
    }

    /// A round of ``TunnelCheck``, which sends only small frames, and on any network.
    struct Round: Codable, Sendable {
        var token: UInt64
        var network: ObjectID
    }

    struct Frames: Codable, Sendable {
        var round: Round
        var sender: UInt32
        var targets: [ProbeAddresses.Tunnel]
    }

    nonisolated static let listenOn = NodeCall<AnyManager, Round, ProbeAddresses.Tunnel>(
        "nodes.paths.listen")
    /// Returns false if the node does not have the network.
    nonisolated static let send = NodeCall<AnyManager, Frames, Bool>("nodes.paths.send")
    nonisolated static let listen = NodeCall<AnyManager, UInt64, ProbeAddresses>(
        "nodes.doctor.listen")
    nonisolated static let probe = NodeCall<AnyManager, Probe, [ObjectID: ProbeResult]>(
        "nodes.doctor.probe")
    /// Returns the size of the largest frame from each sender.
    nonisolated static let collect = NodeCall<AnyManager, UInt64, [UInt32: Int]>(
        "nodes.doctor.collect")

    private nonisolated static let timeout: Duration = .milliseconds(1500)
    private static let maximumTargets = 32
    private static let smallFrameSizes = [64, 64, 64]
    private static let maximumReceivers = 16
    /// Longer than a round can take.
    private static let receiverLifetime: Duration = .seconds(180)

    private let clock: any NodeClock
    private let driver: NodeDriver
    private let kernel: KernelNetwork
    private let pinger: GossipPinger
    private let gossipPort: UInt16
    private let wireGuardPort: UInt16
    /// The oldest is first.
    private var receivers: [(token: UInt64, receiver: FrameReceiver)] = []

    private init(_ node: LocalNode, _ kernel: KernelNetwork) {
        (clock, driver, self.kernel) = (node.context.clock, node.driver, kernel)
        gossipPort = node.context.configuration.gossipPort
        wireGuardPort = node.context.configuration.wireGuard.port
        pinger = GossipPinger(clock, driver)
    }

    static func addCalls(on host: DaemonHost) {
        let prober = PathProber(host.api.node, host.kernel)
        host.calls.on(listen) { token, _ throws(SwarmError) in try await prober.startReceiving(token) }
        host.calls.on(probe) { request, _ throws(SwarmError) in try await prober.run(request) }
        host.calls.on(collect) { token, _ throws(SwarmError) in try await prober.stopReceiving(token) }
        host.calls.on(listenOn) { round, _ throws(SwarmError) in try await prober.startReceiving(in: round) }
        host.calls.on(send) { frames, _ throws(SwarmError) in try await prober.sendSmall(frames) }
    }

    // MARK: As a target

    private func startReceiving(_ token: UInt64) async throws(SwarmError) -> ProbeAddresses {
        guard let record = driver.session?.record else { throw SwarmError(.unavailable, SwarmText.notMember) }
        var addresses = ProbeAddresses(
            node: record.nodeID, host: HostAndPort.host(of: record.advertiseAddress),
            controlPort: try HostAndPort.port(of: record.advertiseAddress), gossipPort: gossipPort, tunnel: nil)
        if let ingress = overlays.first(where: { $0.spec.ingress == true }) {
            addresses.tunnel = try await startReceiving(token, on: ingress)
        }
        return addresses
    }

    private func startReceiving(in round: Round) async throws(SwarmError) -> ProbeAddresses.Tunnel {
        guard let network = overlays.first(where: { $0.id == round.network }),
            let tunnel = try await startReceiving(round.token, on: network)
        else { throw SwarmError(.notFound, "the network is not set up on this node") }
        return tunnel
    }

    /// Nil if the network has no tunnel here.
    private func startReceiving(
        _ token: UInt64, on network: Network
    ) async throws(SwarmError) -> ProbeAddresses.Tunnel? {
        guard let record = driver.session?.record, let vni = network.vni,
            let address = IPv4Address(record.dataPathAddress)
        else { return nil }
        let reader = NetworkReader(network.id, of: kernel)
        let (bridge, receiver) = try await Self.offLoop {
            (try reader.bridge().mac, try reader.frameReceiver(etherType: ProbeFrame.etherType))
        }
        var tunnel = ProbeAddresses.Tunnel(address: address, port: record.dataPathPort, vni: vni, bridge: bridge)
        if network.spec.isEncrypted {
            (tunnel.port, tunnel.wireGuardPort) = (EncryptedTunnel.port, wireGuardPort)
        } else if network.linkEncryption ?? .offered != .offered {
            tunnel.publicPort = wireGuardPort
        }
        if receivers.count >= Self.maximumReceivers { discard(receivers[0].token) }
        receivers.append((token, receiver))
        _ = clock.schedule(after: Self.receiverLifetime) { self.discard(token) }
        return tunnel
    }

    private func stopReceiving(_ token: UInt64) async throws(SwarmError) -> [UInt32: Int] {
        guard let receiver = receivers.first(where: { $0.token == token })?.receiver else {
            throw SwarmError(.notFound, "the node no longer listens for this round of probes")
        }
        defer { discard(token) }
        return try await Self.offLoop {
            var largest: [UInt32: Int] = [:]
            receiver.drain { payload in
                guard let frame = ProbeFrame(payload: payload), frame.token == token else { return }
                largest[frame.sender] = max(frame.size, largest[frame.sender] ?? 0)
            }
            return largest
        }
    }

    private func discard(_ token: UInt64) { receivers.removeAll { $0.token == token } }

    // MARK: As a source

    private var overlays: [Network] { (driver.machine?.agent.assignment?.networks ?? []).filter(\.spec.isOverlay) }

    private func run(_ request: Probe) async throws(SwarmError) -> [ObjectID: ProbeResult] {
        guard request.targets.count <= Self.maximumTargets else {
            throw SwarmError(.invalidArgument, "a node probes at most \(Self.maximumTargets) others at a time")
        }
        // First, so that the frames have arrived when the other probes are done.
        let mtu = try await sendFrames(request)
        return await withTaskGroup(of: (ObjectID, ProbeResult).self) { group in
            for target in request.targets { group.addTask { (target.node, await self.probePorts(of: target, mtu)) } }
            var results: [ObjectID: ProbeResult] = [:]
            for await (node, result) in group { results[node] = result }
            return results
        }
    }

    /// Returns the largest MTU of this node's overlays that travel as the ingress network does; nil if it has none.
    private func sendFrames(_ request: Probe) async throws(SwarmError) -> Int? {
        let isEncrypted = overlays.contains { $0.spec.ingress == true && $0.spec.isEncrypted }
        let readers = overlays.filter { $0.spec.isEncrypted == isEncrypted }.map { NetworkReader($0.id, of: kernel) }
        let largest: Int? = try await Self.offLoop { readers.compactMap { try? $0.bridge().mtu }.max() }
        guard let mtu = largest else { return nil }
        let frames = ProbeFrame.sizes(upTo: mtu).map {
            ProbeFrame(token: request.token, sender: request.sender, size: $0)
        }
        let targets: [ProbeAddresses.Tunnel] = request.targets.compactMap(\.tunnel)
        return try await transmit(frames, to: targets) ? mtu : nil
    }

    private func sendSmall(_ request: Frames) async throws(SwarmError) -> Bool {
        guard request.targets.count <= PathNeeds.maximumPairs else {
            throw SwarmError(.invalidArgument, "a node probes at most \(PathNeeds.maximumPairs) others at a time")
        }
        guard overlays.contains(where: { $0.id == request.round.network }) else { return false }
        let frames = Self.smallFrameSizes.map {
            ProbeFrame(token: request.round.token, sender: request.sender, size: $0)
        }
        return try await transmit(frames, to: request.targets)
    }

    /// Returns false if this node has no data path.
    private func transmit(_ frames: [ProbeFrame], to targets: [ProbeAddresses.Tunnel]) async throws(SwarmError) -> Bool
    {
        guard let own = dataPath else { return false }
        let encrypted: String = EncryptedUnderlay.path(in: kernel.configuration.runDirectory)
        let ends = Dictionary(grouping: targets.map { $0.reached(from: own) }) { $0.wireGuardPort != nil }
        return try await Self.offLoop {
            for (isEncrypted, tunnels) in ends {
                let sender = try TunnelSender(from: own, namespace: isEncrypted ? encrypted : nil)
                for frame in frames {
                    for end in tunnels { sender.send(frame.datagram(to: end), to: end.address, port: end.port) }
                }
            }
            return true
        }
    }

    private var dataPath: IPv4Address? { driver.session.flatMap { IPv4Address($0.record.dataPathAddress) } }

    private func probePorts(of target: ProbeAddresses, _ mtu: Int?) async -> ProbeResult {
        let gossip = PeerAddress(host: target.host, port: target.gossipPort)
        async let control = PortProbe.accepts(target.host, port: target.controlPort, within: Self.timeout)
        async let udp = pinger.ping(target.node, at: gossip, overTCP: false, timeout: Self.timeout)
        async let tcp = pinger.ping(target.node, at: gossip, overTCP: true, timeout: Self.timeout)
        var result = ProbeResult()
        (result.reachesControlPort, result.reachesGossipOverUDP, result.reachesGossipOverTCP) = await (
            control, udp, tcp
        )
        (result.overlayMTU, result.source) = (mtu, dataPath)
        return result
    }

    private nonisolated static func offLoop<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws(SwarmError) -> Value {
        do { return try await NIOThreadPool.singleton.runIfActive(body) } catch {
            throw error as? SwarmError ?? SwarmError(.unavailable, "the node is shutting down", cause: "\(error)")
        }
    }
}
