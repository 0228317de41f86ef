import ClusterSecurity
import Consensus
import ContainerdRuntime
import LoadBalancer
import Membership
import NameService
import Overlay
import Persistence
import Ports
import SwarmCore
import SwarmNode
import Telemetry
import Transport

/// What the node's own parts use outside the process. Tests replace each port with one in memory.
struct NodePorts: Sendable {
    var clock: any NodeClock
    var storage: any LogStorage
    var peers: any PeerNetwork
    var network: any ContainerNetwork
    var runtime: any NodeRuntime
    var prober: any Prober
    /// Ends the daemon with a failure.
    var terminate: @Sendable () -> Void
    /// Nil where the network has no tunnels to encrypt.
    var encryptor: OverlayEncryptor?
    /// Nil where containers have no sockets.
    var sockets: SocketReader?
}

protocol NodeClock: Sendable {
    /// Monotonic, for deadlines.
    func now() -> Instant
    /// The wall clock.
    func timestamp() -> Timestamp
    /// Runs `body` after the delay, unless the returned function is called first.
    @NodeLoop func schedule(after delay: Duration, _ body: @escaping @NodeLoop () -> Void) -> CancelTimer
    /// Returns false if the task was cancelled first.
    @discardableResult func sleep(for delay: Duration) async -> Bool
    /// Like ``sleep(for:)`` for a periodic job, but may return sooner to share a wake-up with other jobs.
    @NodeLoop func tick(every interval: Duration) async -> Bool
}

extension NodeClock {
    @NodeLoop func tick(every interval: Duration) async -> Bool { await sleep(for: interval) }
}

typealias CancelTimer = @NodeLoop () -> Void

/// Stores the Raft log and its snapshots.
protocol LogStorage: Sendable {
    func exists(_ path: String) -> Bool
    /// Opens the log, or creates it.
    func open(
        _ path: String, for identity: NodeIdentity, report: @escaping @Sendable (LogWriter.Report) -> Void
    ) throws(SwarmError) -> any OpenLog
    func remove(_ path: String)
}

/// See `LogWriter` for what each call promises.
protocol OpenLog: Sendable {
    var generation: Int { get }
    /// Where snapshots are encoded.
    var snapshotExecutor: (any TaskExecutor)? { get }
    func recover() async throws(SwarmError) -> RecoveredState
    func append(_ batch: LogBatch)
    func erase()
    func waitForErasure() async
    func saveSnapshot(
        index: LogIndex, term: Term, configuration: ClusterConfiguration?, image: [UInt8], generation: Int
    ) async throws(SwarmError) -> Bool
    func forceNewCluster(of member: MemberID) async throws(SwarmError) -> RecoveredState
    func shutdown() async
}

/// The network between nodes.
protocol PeerNetwork: Sendable {
    /// It can block for seconds while the kernel creates or removes links.
    func addresses() -> MachineAddresses
    /// Never blocks. Nil while a change is being read.
    func cachedAddresses() -> MachineAddresses?
    /// Fails if the node could not listen there.
    func checkListening(_ peers: (host: String, port: UInt16), gossipPort: UInt16) async throws(SwarmError)
    func listen(_ listener: PeerListener) async throws(SwarmError) -> any PeerLinks
    /// A call without a certificate. `trust` sees the other side's chain, and throws to refuse it.
    func callAsStranger(
        _ call: PeerCall, address: String, timeout: Duration,
        trust: @escaping @Sendable ([[UInt8]]) throws(SwarmError) -> Void
    ) async throws(SwarmError) -> [UInt8]
    /// What the machine at the address answers; nil if that cannot be found out.
    func probeHost(_ address: PeerAddress, within timeout: Duration) async -> HostAnswer?
}

/// Where a node listens for its peers, and what it does with their traffic.
struct PeerListener: Sendable {
    var host: String
    var port: UInt16
    var gossipPort: UInt16
    var identity: NodeIdentity
    var gossipKeys: KeyRing
    /// Must not block.
    var receive: @Sendable (NodeEvent) -> Void
    /// The names of the calls that need no certificate, and of those that are slow.
    var openCalls: Set<String>
    var slowCalls: Set<String>
    /// The principal is nil for a caller without a certificate.
    var answer: @Sendable (PeerCall, NodePrincipal?, _ address: String) async -> Result<[UInt8], SwarmError>
    var serveBulk: BulkTransport.Serve
}

/// One session's connections and gossip.
protocol PeerLinks: Sendable {
    func send(_ message: PeerMessage, to route: PeerRoute)
    /// With `needsManager`, only an answer under a manager's certificate is accepted.
    func call(
        _ call: PeerCall, to route: PeerRoute, needsManager: Bool, timeout: Duration?
    ) async throws(SwarmError) -> [UInt8]
    /// A connection of its own for a large transfer. This node must be able to reach the other.
    func openBulk(to route: PeerRoute) async throws(SwarmError) -> BulkConnection
    /// The node is reachable again: connects to it without further backoff.
    func reconnect(_ route: PeerRoute)
    func gossip(_ effect: MembershipEffect)
    func replaceIdentity(_ identity: NodeIdentity)
    func replaceGossipKeys(_ keys: KeyRing)
    func shutdown() async
}

/// The containers' networks and their DNS.
protocol ContainerNetwork: Sendable {
    /// Returns why containers, by id, and published ports could not be set up.
    /// `onNamespace` is called earlier, on any thread, for each container whose namespace was created.
    @NodeLoop func apply(
        _ networking: DesiredNetworking, _ names: NameSpaceView, onNamespace: @Sendable (String) -> Void
    ) async -> (containers: [String: String], ports: [PublishedPort.Key: String])
    func subnet(ofNetwork id: String) async -> IPv4Subnet?
    /// Creates the VLAN link that a macvlan network names as its parent, if it is missing.
    func makeParent(_ link: String) async throws(SwarmError)
    /// The inbound TCP connections on which a request or a response may be under way. With `countsRecentClients`, a
    /// client whose connection has just ended counts as one too.
    func busyConnections(inNamespace path: String, countsRecentClients: Bool) async throws(SwarmError) -> Int
    /// The same for processes on the host's network.
    func busyConnections(ofProcesses pids: [Int], countsRecentClients: Bool) async throws(SwarmError) -> Int
    /// By service: the new connections that this node has balanced since the canary's share last changed.
    func canaryConnections() async throws(SwarmError) -> [String: CanaryConnections]
    func hostRoutes() -> [IPv4Subnet]
    func hostResolver() -> ResolverConfiguration
    /// How many DNS queries so far were malformed, or refused because of load.
    func droppedQueries() -> (malformed: Int, refused: Int)
    func addMetrics(to page: inout MetricsPage) async
}

/// The part of `ContainerRuntime` that changes a container's life cycle. The API uses the rest directly.
protocol NodeRuntime: TaskLogs, DeviceSource {
    func ensureImage(_ reference: String, registryAuth: String?) async throws(SwarmError)
    func create(_ request: ContainerRequest) async throws(SwarmError)
    func start(_ containerID: String) async throws(SwarmError) -> Int
    func stop(_ containerID: String, signal: String?, gracePeriod: Duration?) async throws(SwarmError)
    func kill(_ containerID: String, signal: String) async throws(SwarmError)
    func fence(_ containerID: String, term: Range<Instant>?) async throws(SwarmError) -> Bool
    func unpause(_ containerID: String) async throws(SwarmError)
    func remove(_ containerID: String, force: Bool) async throws(SwarmError)
    func remove(_ containerID: String, force: Bool, keepsVolumes: Bool) async throws(SwarmError)
    func rename(_ containerID: String, to name: String) async throws(SwarmError)
    func update(_ containerID: String, _ standalone: StandaloneContainer) async throws(SwarmError)
    func setHosts(_ containerID: String, _ hosts: [String]) async throws(SwarmError)
    func containers() async throws(SwarmError) -> [ContainerInfo]
    func inspect(_ containerID: String) async throws(SwarmError) -> ContainerInfo
    func events() async -> AsyncStream<ContainerEvent>
    func processes(_ containerID: String) async throws(SwarmError) -> [ProcessInfo]
    func runCommand(_ command: [String], in containerID: String) async throws(SwarmError) -> CommandResult
    /// False while containerd does not answer. Returns at once.
    func isResponsive() async -> Bool
    /// Returns at once, unless a trial container is asked for.
    func condition(afterTrial: Bool) async -> RuntimeCondition
    func volumePlugins() async -> [String]
    func pathStatus(_ containerID: String, _ path: String) async throws(SwarmError) -> PathStatus
    func readArchive(
        _ containerID: String, _ path: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError)
    func writeArchive(
        _ containerID: String, _ path: String, options: ArchiveOptions,
        _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) async throws(SwarmError)
}
