import ClusterSecurity
import Dispatching
import LibCrypto
import NameService
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization

/// Keeps this node's ``PeerDirectory`` current, and the credentials that follow from it.
///
/// A worker asks a manager once in each session with the leader, unless neither it nor the leader knows of a peer. The
/// leader sends it every change.
@NodeLoop
final class PeerDirectoryKeeper {
    struct Update: Codable, Sendable {
        var revision: PeerDirectory.Revision
        var directory: PeerDirectory
    }

    /// A worker's query to a manager.
    private static let query = NodeCall<StoredNode, Void, Update>("peering.directory", request: .empty, response: .json)
    private static let notification = NodeCall<AnyManager, Update, Bool>("nodes.peering.directory")
    private static let kinds: [String] = [PeerRecord.kind, PeerCrossSignature.kind]
    private static let timeout: Duration = .seconds(3)
    private static let totalTimeout: Duration = .seconds(15)

    private(set) var directory: PeerDirectory = PeerDirectory()
    /// The names that the last daemon served. They stay in use until a manager has sent the directory.
    private(set) var inheritedZone: NetworkZone?
    /// On a manager: when its last unused token expires.
    private(set) var invitesUntil: Timestamp?
    /// The result of the last ``credentials()``, for other threads.
    nonisolated let shared: Mutex<PeerCredentials?> = Mutex(nil)
    var onChange: () -> Void = {}
    private let driver: NodeDriver
    private let nodeCalls: NodeCalls
    private var revision: PeerDirectory.Revision?
    /// The versions of the resources that a manager's directory was derived from.
    private var versions: [ObjectID: UInt64]?
    private var queriedSession: SessionID?
    private var isQuerying: Bool = false
    private var credentialSource: [X509Certificate] = []

    init(_ driver: NodeDriver, _ nodeCalls: NodeCalls) { (self.driver, self.nodeCalls) = (driver, nodeCalls) }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.query) { _, caller throws(SwarmError) in await self.update(from: caller.store) }
        calls.on(Self.notification) { update, _ throws(SwarmError) in await self.receive(update) }
    }

    /// Whether the node has a session with a leader in which it has not asked yet.
    var needsQuery: Bool {
        guard !isQuerying, driver.sessionID.map({ $0 != queriedSession }) == true else { return false }
        return !driver.isUnused(Self.kinds) || inheritedZone != nil || directory != PeerDirectory()
    }

    func inherit(_ zone: NetworkZone?) { inheritedZone = zone }

    func reset() {
        (revision, versions, queriedSession, invitesUntil) = (nil, nil, nil, nil)
        adopt(PeerDirectory())
    }

    func credentials() throws(SwarmError) -> PeerCredentials {
        guard let identity = driver.session?.identity else { throw SwarmError(.unavailable, SwarmText.notMember) }
        let source: [X509Certificate] = identity.chain + identity.trust.roots
        if source == credentialSource, let known = shared.withLock({ $0 }) { return known }
        let credentials: PeerCredentials = try PeerCredentials(identity, directory)
        shared.withLock { $0 = credentials }
        credentialSource = source
        return credentials
    }

    /// Follows a manager's store. A restarted manager's store may be old, so it counts only after the first query.
    func refresh() {
        guard revision != nil, driver.isManager, let machine = driver.machine else { return }
        let store: ObjectStore = machine.store
        let current: PeerDirectory.Revision = PeerDirectory.Revision(epoch: machine.epoch, index: store.index)
        guard revision.map({ current >= $0 }) == true else { return }
        let resources: [CustomResource] = Self.kinds.flatMap(store.resources(ofKind:))
        let found: [ObjectID: UInt64] = Dictionary(uniqueKeysWithValues: resources.map { ($0.id, $0.version.index) })
        guard found != versions else { return }
        (revision, versions) = (current, found)
        invitesUntil = PeerStore.records(in: store).values.compactMap(\.invitation?.expiresAt).max()
        adopt(PeerStore.directory(in: store))
    }

    func queryIfNeeded() {
        guard needsQuery else { return }
        isQuerying = true
        Task { [session = driver.sessionID, generation = driver.generation] in
            if let update = try? await ask(), generation == driver.generation, await receive(update) {
                queriedSession = session
            }
            if queriedSession != session { await ManagerClient(driver: driver).waitToRetry() }
            isQuerying = false
        }
    }

    /// What a manager tells the other nodes.
    func update(from store: ObjectStore) -> Update {
        Update(
            revision: PeerDirectory.Revision(epoch: driver.epoch ?? 0, index: store.index),
            directory: PeerStore.directory(in: store).forWorkers)
    }

    /// Sends the directory of `store` to the nodes. Returns those that have not confirmed that they enforce it.
    func notify(_ nodes: [ObjectID], of store: ObjectStore) async -> [ObjectID] {
        let update: Update = update(from: store)
        let results: [ObjectID: Result<Bool, SwarmError>] = await nodeCalls.callAll(
            Self.notification, on: nodes.filter { store.nodes[$0]?.status.state != "down" },
            timeout: Self.timeout + .seconds(1), totalTimeout: Self.totalTimeout
        ) { _ in update }
        return nodes.filter { (try? results[$0]?.get()) != true }
    }

    private func ask() async throws(SwarmError) -> Update {
        if driver.isManager { return update(from: try await driver.read()) }
        return try await ManagerClient(driver: driver).call(Self.query, ())
    }

    private func receive(_ update: Update) async -> Bool {
        guard driver.session != nil else { return false }
        if driver.isManager {
            let hasCaughtUp: Bool = await driver.wait(upTo: Self.timeout) {
                PeerDirectory.Revision(epoch: $0.epoch, index: $0.store.index) >= update.revision
            }
            guard hasCaughtUp else { return false }
            revision = revision ?? update.revision
            refresh()
        } else if revision.map({ update.revision >= $0 }) != false {
            (revision, versions, invitesUntil) = (update.revision, nil, nil)
            adopt(update.directory)
        }
        return true
    }

    private func adopt(_ new: PeerDirectory) {
        guard inheritedZone.take() != nil || new != directory else { return }
        (directory, credentialSource) = (new, [])
        if (try? credentials()) == nil { shared.withLock { $0 = nil } }
        onChange()
    }
}
