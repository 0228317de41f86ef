import ClusterSecurity
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import Transport

@testable import SwarmDaemon

/// A call cannot be added, renamed or opened to more callers without changing the lists here.
@NodeLoop
struct CallRightsTests {
    private enum Caller: CaseIterable {
        case stranger, worker, manager
        /// These have a valid certificate.
        case removedWorker, removedManager, unknownWorker
    }

    private static let open: Set = [
        "encryption.path",
        "ca.roots", "ca.challenge", "ca.enrol", "ca.reenrol", "ca.managers", "node.addresses", "node.claim",
        "swarm.leader",
    ]
    private static let forNodes: Set = [
        "audit.report", "encryption.keys", "images.authorize", "images.locate", "images.read", "images.removal",
        "images.uses",
    ]
    private static let forStoredNodes: Set = [
        "access.table", "ca.renew", "gossip.keys", "images.check", "images.policies", "node.announce",
        "peering.directory", "task.file", "identity.issue", "volumes.named", "volumes.report", "edge.table",
        "swarm.level", "volumes.homes", "volumes.left-behind",
    ]
    private static let forManagers = Set(
        ["audit.fetch", "ca.follow", "task.logs", "nodes.backups.list", "task.logs.search", "nodes.logs.list"]
            + [
                "autoscale.samples", "autoscale.status", "canary.counts", "doctor.collect", "doctor.inspect",
                "doctor.listen", "doctor.probe", "encryption.status", "explain.task", "external.verdicts", "image-copy",
                "image-pulls", "disk-usage", "cleanup", "identities", "expiries",
                "image-inventory", "image-policies", "peering.directory", "peering.health", "placement.loads",
                "policy.quarantined", "policy.refusals", "relay", "settings", "stream", "traffic.connections",
                "usage.counters", "volumes.compare", "volumes.discard", "volumes.list", "volumes.wake",
                "image-supply", "image-tag", "image-tag-note",
                "image-presence", "webhook-backlog", "webhook-progress", "edge.problems",
                "paths.listen", "paths.send", "volumes.mounts", "volumes.paths",
            ].map { "nodes." + $0 })
    private static let slow: Set = [
        "images.read", "nodes.backups.list", "nodes.stream", "nodes.volumes.discard", "nodes.volumes.list", "task.logs",
        "volumes.report", "edge.table", "nodes.edge.problems", "nodes.disk-usage", "task.logs.search",
        "nodes.logs.list", "nodes.volumes.compare", "nodes.expiries", "nodes.cleanup", "nodes.volumes.mounts",
        "nodes.volumes.paths",
    ]

    /// Nil if the call reaches its handler, or the decoding of its request.
    private static func refusal(of call: String, from caller: Caller, onManager: Bool) -> SwarmError.Code? {
        if open.contains(call) { return nil }
        if caller == .stranger { return .unauthenticated }
        if caller == .removedWorker || caller == .removedManager { return .permissionDenied }
        if forManagers.contains(call) { return caller == .manager ? nil : .permissionDenied }
        if forNodes.contains(call) { return nil }
        return !onManager ? .unavailable : caller == .unknownWorker ? .permissionDenied : nil
    }

    @Test func `every call admits the callers that it is for, and no others`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 2) { cluster in
            let principals = try cluster.hosts.map { try #require($0.identity?.principal) }
            var (removedManager, unknown) = (principals[2], principals[1])
            (removedManager.role, unknown.nodeID) = (.manager, String(repeating: "z", count: 25))
            let callers: [Caller: NodePrincipal] = [
                .manager: principals[0], .worker: principals[1], .removedWorker: principals[2],
                .removedManager: removedManager, .unknownWorker: unknown,
            ]
            await cluster.hosts[2].stop()
            try await cluster.submit(.removeNode(id: principals[2].nodeID, force: true))
            for host in cluster.hosts.prefix(2) {
                let node = host.node
                try await cluster.eventually("the node knows of the removal") {
                    node.driver.machine?.isExpelled(principals[2].nodeID) == true
                }
                let machine = try DaemonRouter.host(of: node)
                for feature in node.features { try await feature.start(on: machine) }
                let calls = Set(node.calls.entries.keys)
                #expect(calls == Self.open.union(Self.forNodes).union(Self.forStoredNodes).union(Self.forManagers))
                let listener = try #require(cluster.network.listeners[host.address])
                #expect(listener.openCalls == Self.open)
                #expect(listener.slowCalls == Self.slow)
                for call in calls {
                    for caller in Caller.allCases {
                        // No handler that changes anything accepts this body.
                        let result = await listener.answer(PeerCall(name: call, body: [0xff]), callers[caller], "test")
                        var code: SwarmError.Code?
                        if case .failure(let error) = result, error.code != .invalidArgument { code = error.code }
                        var expected = Self.refusal(of: call, from: caller, onManager: node.driver.isManager)
                        // Its handler finds no Traefik here.
                        if call == "nodes.edge.problems", expected == nil { expected = .unavailable }
                        #expect(code == expected, "\(call) from \(caller) to \(host.address)")
                    }
                }
            }
        }
    }

    @Test func `only a node learns that a call does not exist`() async throws {
        try await MemoryCluster.with(managers: 1) { cluster in
            let (host, call) = (cluster.hosts[0], PeerCall(name: "no.such.call"))
            for (principal, code) in [
                (nil, .unauthenticated), (host.identity?.principal, SwarmError.Code.unimplemented),
            ] {
                await #expect(throws: SwarmError(code, "")) {
                    try await host.node.calls.run(call, from: CallOrigin(principal: principal, address: "test"))
                }
            }
        }
    }
}
