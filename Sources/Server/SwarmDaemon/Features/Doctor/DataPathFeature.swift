import EngineHTTP
import Logging
import NIOHTTP1
import NIOPosix
import Reports
import SwarmCore
import SwarmNode

/// Says when overlay traffic crosses a public link in clear text: in `doctor`, `docker info` and the log, and in
/// `GET /swarmd/data-path`.
@NodeLoop
final class DataPathFeature: DaemonFeature {
    private let node: NodeParts
    /// The session that has its line in the log.
    private var loggedSession: Int?

    init(_ node: NodeParts) { self.node = node }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/data-path", access: .viewer, stacks: .shared) { _ in
            try .report(await self.dataPath())
        }
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        problem.map { [$0] } ?? []
    }

    /// The lines for the `Warnings` of `GET /info`.
    func infoWarnings() async -> [String] {
        problem.map { ["WARNING: \($0.message). Remedy: \($0.remedy ?? "")"] } ?? []
    }

    func tick() {
        guard loggedSession != node.driver.generation, let problem else { return }
        loggedSession = node.driver.generation
        node.context.logger.warning("\(problem.message)", metadata: ["remedy": "\(problem.remedy ?? "")"])
    }

    private var problem: Finding? {
        node.context.ports.encryptor?.publicLinks == .offered ? DataPath.clearTextProblem : nil
    }

    /// Outside a swarm, the address that `swarm init` would advertise.
    private func dataPath() async -> DataPath {
        let peers: any PeerNetwork = node.context.ports.peers
        let text: String = node.driver.session?.record.dataPathAddress ?? node.context.facts.defaultAddress
        // Listing the interfaces may block.
        let machine: MachineAddresses? = try? await NIOThreadPool.singleton.runIfActive { peers.addresses() }
        var path = DataPath(IPv4Address(text) ?? IPv4Address(0), among: machine?.interfaces ?? [])
        path.note = problem
        return path
    }
}
