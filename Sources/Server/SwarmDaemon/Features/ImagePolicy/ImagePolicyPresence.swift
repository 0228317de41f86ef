import ClusterSecurity
import Dispatching
import FoundationEssentials
import HostSystem
import Logging
import RegistryClient
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Tracks whether the swarm has any image policy, and keeps the answer on disk.
///
/// A node that reaches no manager decides by it: without a policy it creates standalone containers, and with one it
/// refuses them.
@NodeLoop
final class ImagePolicyPresence {
    /// A node's query to a manager.
    private static let call = NodeCall<StoredNode, Void, Bool>("images.policies", request: .empty, response: .json)
    /// A manager's notification to a node.
    private static let changed = NodeCall<AnyManager, Bool, Bool>("nodes.image-policies")
    private nonisolated static let timeout: Duration = .seconds(2)
    private static let notificationTimeout: Duration = .seconds(5)
    private static let checkInterval: Duration = .seconds(2)

    private let context: NodeContext
    private let driver: NodeDriver
    private let nodeCalls: NodeCalls
    /// The file exists while the swarm has a policy. It is erased with the rest of the swarm's state.
    private nonisolated let path: String

    init(_ context: NodeContext, _ driver: NodeDriver, _ nodeCalls: NodeCalls) {
        (self.context, self.driver, self.nodeCalls) = (context, driver, nodeCalls)
        path = context.paths.directory + "/has-image-policy"
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { _, caller throws(SwarmError) in Self.hasPolicies(in: caller.store) }
        calls.on(Self.changed) { exists, _ throws(SwarmError) in
            await self.record(exists)
            return exists
        }
    }

    nonisolated static func hasPolicies(in store: ObjectStore) -> Bool {
        !store.resources(ofKind: ImagePolicy.kind).isEmpty
    }

    /// The managers' answer or, if none answers in time, the last one known.
    func hasPolicies() async -> Bool {
        await refresh() ?? (Self.hasPolicies(in: driver.store) || FileManager.default.fileExists(atPath: path))
    }

    /// Notifies the nodes that are up. The others query a manager when they reconnect.
    func notifyNodes(of store: ObjectStore) async {
        let exists = Self.hasPolicies(in: store)
        let nodes = store.nodes.sorted.filter { $0.status.state != "down" }.map(\.id)
        _ = await nodeCalls.callAll(
            Self.changed, on: nodes, timeout: Self.timeout, totalTimeout: Self.notificationTimeout
        ) { _ in exists }
    }

    /// Queries a manager once for each new session with the leader, until the task is cancelled.
    ///
    /// A worker skips that while neither it nor the leader knows of a policy. Only a quorum's answer removes the file.
    func follow() async {
        var refreshed: SessionID?
        var skipped: SessionID?
        while await context.clock.tick(every: Self.checkInterval) {
            guard let session = driver.sessionID, session != refreshed else { continue }
            let isUnused: Bool = driver.isUnused([ImagePolicy.kind])
            if isUnused, skipped == session || !FileManager.default.fileExists(atPath: path) {
                skipped = session
            } else if await refresh() != nil {
                refreshed = session
            } else {
                await ManagerClient(driver: driver).waitToRetry()
            }
        }
    }

    private func refresh() async -> Bool? {
        guard driver.session != nil else { return nil }
        let exists = try? await Deadline.run(within: Self.timeout, "the manager") { () async throws(SwarmError) in
            try await self.query()
        }
        if let exists { await record(exists) }
        return exists
    }

    private func query() async throws(SwarmError) -> Bool {
        if driver.isManager { return Self.hasPolicies(in: try await driver.read()) }
        return try await ManagerClient(driver: driver).call(Self.call, ())
    }

    private func record(_ exists: Bool) async {
        guard driver.session != nil else { return }
        context.files.save(path) { [path, logger = context.logger] in
            // Only the writer can compare: until its turn, an earlier answer may still be on its way to the disk.
            guard exists != FileManager.default.fileExists(atPath: path) else { return }
            do {
                if exists {
                    try ProtectedFile.replace(path, with: [])
                } else {
                    try FileManager.default.removeItem(atPath: path)
                }
            } catch {
                logger.error("failed to record whether the swarm has an image policy", metadata: ["error": "\(error)"])
            }
        }
        await context.files.finish()
    }
}
