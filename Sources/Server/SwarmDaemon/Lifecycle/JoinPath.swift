import LinuxNetwork
import NIOPosix
import Overlay
import Reports
import SwarmCore
import SwarmNode

/// Chooses the data path of a node that enters a swarm, and tests it if it crosses a public link.
@NodeLoop
struct JoinPath {
    typealias Ask = @NodeLoop (JoinPathServer.Probe?) async throws(SwarmError) -> JoinPathServer.Answer

    static let publicTimeout: Duration = .seconds(4)
    private static let privateTimeout: Duration = .seconds(2)
    /// A narrower link, such as Tailscale's, would give this node a smaller MTU than public nodes have.
    private nonisolated static let smallestMTU: Int = 1500 - EncryptedTunnel.overhead + DesiredTunnel.overhead

    private let context: NodeContext

    init(_ context: NodeContext) { self.context = context }

    /// The private addresses that could replace the public data-path address `address`, the likeliest first.
    func privateAddresses(insteadOf address: String) async -> [IPv4Address] {
        guard context.ports.encryptor != nil, let own = IPv4Address(address), DataPath.isPublic(own) else { return [] }
        let found: [IPv4Address]? = try? await NIOThreadPool.singleton.runIfActive { [peers = context.ports.peers] in
            try DataPath(own, among: peers.addresses().interfaces).privateLinks.map(\.address).filter {
                try LinkProbeSocket.mtu(at: $0) ?? 0 >= Self.smallestMTU
            }
        }
        return found ?? []
    }

    /// The private address from which this node exchanges VXLAN packets with the manager, if it has one.
    func privateAddress(
        insteadOf address: String, to manager: JoinPathServer.Answer, _ ask: Ask
    ) async throws(SwarmError) -> IPv4Address? {
        let target: IPv4Address = manager.ends.address
        let source: IPv4Address = LinkProbeSocket.source(towards: target)
        guard !DataPath.isPublic(target), source != target, await privateAddresses(insteadOf: address).contains(source)
        else { return nil }
        return try await exchangesPackets(from: source, with: manager, ask) ? source : nil
    }

    /// Throws if two private data paths are on different networks. They would get neither VXLAN nor WireGuard.
    func testPrivateLink(from own: IPv4Address, to manager: JoinPathServer.Answer, _ ask: Ask) async throws(SwarmError)
    {
        guard !DataPath.isPublic(own), let advertised = manager.ends.publicAddress,
            try await !exchangesPackets(from: own, with: manager, ask)
        else { return }
        throw SwarmError(
            .failedPrecondition,
            "cannot join: this node has the private address \(own), and no overlay packet passes between it and the "
                + "manager's data-path address \(manager.ends.address). Allow \(manager.dataPathPort)/udp between "
                + "them. If they are on different networks, start the swarm with `--advertise-addr \(advertised)`")
    }

    private func exchangesPackets(
        from own: IPv4Address, with manager: JoinPathServer.Answer, _ ask: Ask
    ) async throws(SwarmError) -> Bool {
        let nonce: UInt64 = .random(in: .min ... .max)
        _ = try await ask(JoinPathServer.Probe(nonce: nonce, address: own))
        let probe = LinkProbe(vxlanAt: manager.ends.address, port: manager.dataPathPort, nonce: nonce)
        return try await probe.run(for: Self.privateTimeout, on: context.clock).isEmpty
    }

    /// Throws if the overlays between this node and the manager need WireGuard, and it would not work.
    func test(from own: NodeKeys, to manager: JoinPathServer.Answer, _ ask: Ask) async throws(SwarmError) {
        guard manager.requiresEncryption, DataPath.isPublic(between: own.address, and: manager.ends.address) else {
            return
        }
        let (port, nonce): (UInt16, UInt64) = (context.configuration.wireGuard.port, .random(in: .min ... .max))
        if let missing = await context.ports.encryptor?.missingImplementation() {
            throw Self.refusal("on this node, \(missing)")
        }
        let asked = JoinPathServer.Probe(
            nonce: nonce, address: own.endpoint(for: manager.ends.address), wireGuardPort: port)
        if let missing = try await ask(asked).missingWireGuard { throw Self.refusal("on the manager, \(missing)") }
        let target: IPv4Address = manager.ends.endpoint(for: own.address)
        let probe = LinkProbe(wireGuardAt: target, port: manager.wireGuardPort, ownPort: port, nonce: nonce)
        let closed: [UInt16] = try await probe.run(for: Self.publicTimeout, on: context.clock)
        guard !closed.isEmpty else { return }
        let needed: [UInt16] = Set([port, port + 1, manager.wireGuardPort, manager.wireGuardPort &+ 1]).sorted()
        throw Self.refusal(
            "nothing passes between this node and \(target) on \(Self.list(closed)). Allow \(Self.list(needed)) "
                + "between the nodes, in the provider's firewall and in their own, and join again")
    }

    private static func list(_ ports: [UInt16]) -> String { ports.map { "\($0)/udp" }.joined(separator: " and ") }

    private static func refusal(_ reason: String) -> SwarmError {
        SwarmError(
            .failedPrecondition,
            "cannot join: overlay networks cross a public link here, which needs WireGuard, but \(reason)")
    }
}
