import Diagnostics
import Dispatching
import EngineHTTP
import Logging
import NIOHTTP1
import NIOPosix
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Says when overlay traffic crosses a public link in clear text: in `doctor`, `docker info` and the log, and in
/// `GET /swarmd/data-path` for the commands that enter a swarm.
@NodeLoop
final class DataPathFeature: DaemonFeature {
    private static let logCheckInterval: Duration = .seconds(60)

    private let node: NodeParts
    /// The session that was last checked for the log. `next` is nil once it has its line.
    private var logCheck: (session: Int, next: Instant?)?

    init(_ node: NodeParts) { self.node = node }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/data-path", access: .viewer, stacks: .shared) { _ in
            try .report(await self.dataPath())
        }
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        // A locked node does not know its address.
        guard !state.isInSwarm || node.driver.session != nil else { return [] }
        return await dataPath().note.map { [$0] } ?? []
    }

    /// The lines for the `Warnings` of `GET /info`.
    func infoWarnings() async -> [String] {
        guard usesPublicAddress, let note = await dataPath().note else { return [] }
        return ["WARNING: \(note.message). Remedy: \(note.remedy ?? "")"]
    }

    func tick() {
        let (session, now): (Int, Instant) = (node.driver.generation, node.context.clock.now())
        if let logCheck, logCheck.session == session, logCheck.next.map({ now < $0 }) ?? true { return }
        guard usesPublicAddress, node.driver.machine?.agent.assignment != nil else { return }
        logCheck = (session, now + Self.logCheckInterval)
        Task {
            guard let note = await self.dataPath().note else { return }
            self.logCheck = (session, nil)
            self.node.context.logger.warning("\(note.message)", metadata: ["remedy": "\(note.remedy ?? "")"])
        }
    }

    private var address: IPv4Address? { node.driver.session.flatMap { IPv4Address($0.record.dataPathAddress) } }
    private var usesPublicAddress: Bool { address.map(DataPath.isPublic) ?? false }

    /// Outside a swarm, the one that `swarm init` would choose.
    private func dataPath() async -> DataPath {
        let peers: any PeerNetwork = node.context.ports.peers
        let (own, isMember): (IPv4Address?, Bool) = (address, node.driver.session != nil)
        let store: ObjectStore? = node.driver.isManager && node.driver.store.cluster != nil ? node.driver.store : nil
        let assigned: [Network]? = node.driver.machine?.agent.assignment?.networks
        let chosen: IPv4Address = own ?? IPv4Address(node.context.facts.defaultAddress) ?? IPv4Address(0)
        let cached: MachineAddresses? = peers.cachedAddresses()
        // Listing the interfaces may block, and a network may have thousands of tasks.
        let found: DataPath? = try? await NIOThreadPool.singleton.runIfActive {
            let overlays: DataPath.Overlays =
                store.map { OverlayExposure.overlays(in: $0) }
                ?? (isMember ? OverlayExposure.overlays(assigned: assigned) : .noSwarm)
            return DataPath(chosen, among: (cached ?? peers.addresses()).interfaces, overlays: overlays)
        }
        return found ?? DataPath(chosen, among: [], overlays: .noSwarm)
    }
}
