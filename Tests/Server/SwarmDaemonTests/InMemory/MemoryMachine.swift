import ContainerdRuntime
import Glibc
import LoadBalancer
import NameService
import Overlay
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Telemetry

@testable import SwarmDaemon

/// A kernel that accepts every network, and remembers the last ones.
final class MemoryNetwork: ContainerNetwork {
    let applied = Mutex(DesiredNetworking())

    func apply(
        _ networking: DesiredNetworking, _ names: NameSpaceView, onNamespace: @Sendable (String) -> Void
    ) -> (containers: [String: String], ports: [PublishedPort.Key: String]) {
        let known = applied.withLock { $0.sandboxes }
        for id in networking.sandboxes.keys where known[id] == nil { onNamespace(id) }
        applied.withLock { $0 = networking }
        return ([:], [:])
    }

    func subnet(ofNetwork id: String) -> IPv4Subnet? { nil }
    func makeParent(_ link: String) {}
    func busyConnections(inNamespace path: String, countsRecentClients: Bool) -> Int { 0 }
    func busyConnections(ofProcesses pids: [Int], countsRecentClients: Bool) -> Int { 0 }
    func canaryConnections() -> [String: CanaryConnections] { [:] }
    func hostRoutes() -> [IPv4Subnet] { [] }
    func hostResolver() -> ResolverConfiguration { ResolverConfiguration(parsing: "") }
    func droppedQueries() -> (malformed: Int, refused: Int) { (0, 0) }
    func addMetrics(to page: inout MetricsPage) {}
}

/// Containers that start at once and run until they are stopped. They outlive the node's restarts.
@NodeLoop
final class MemoryRuntime: NodeRuntime, IdentityMounting {
    private(set) var all: [String: ContainerInfo] = [:]
    var isHung = false
    var fault: String?
    private var lastPID = 100
    private var subscriber: AsyncStream<ContainerEvent>.Continuation?
    private let clock: ManualClock

    private let directory: String

    init(_ clock: ManualClock, directory: String = "/nonexistent") { (self.clock, self.directory) = (clock, directory) }

    nonisolated func identityDirectory(of id: String) -> IdentityDirectory {
        IdentityDirectory(path: "\(directory)/\(id)")
    }

    var runningPIDs: [Int] { all.values.compactMap(\.pid).sorted() }

    func create(_ request: ContainerRequest) {
        guard all[request.id] == nil else { return }
        all[request.id] = ContainerInfo(
            id: request.id, name: request.name, image: request.image, imageID: request.image, labels: request.labels,
            state: .created, createdAt: clock.timestamp())
        all[request.id]?.request = request
        if request.hasIdentity { try? identityDirectory(of: request.id).create(uid: getuid(), gid: getgid()) }
    }

    func start(_ id: String) throws(SwarmError) -> Int {
        var info = try inspect(id)
        if let pid = info.pid { return pid }
        lastPID += 1
        (info.state, info.pid, info.startedAt) = (.running, lastPID, clock.timestamp())
        all[id] = info
        subscriber?.yield(.started(containerID: id, pid: lastPID))
        return lastPID
    }

    func stop(_ id: String, signal: String?, gracePeriod: Duration?) {
        guard var info = all[id], info.state == .running else { return }
        (info.state, info.pid, info.exitCode, info.finishedAt) = (.exited, nil, 143, clock.timestamp())
        all[id] = info
        subscriber?.yield(.exited(containerID: id, exitCode: 143, oomKilled: false, at: clock.timestamp()))
    }

    func inspect(_ id: String) throws(SwarmError) -> ContainerInfo {
        guard let info = all[id] else { throw SwarmError(.notFound, "No such container: \(id)") }
        return info
    }

    func events() -> AsyncStream<ContainerEvent> {
        let (stream, continuation) = AsyncStream<ContainerEvent>.makeStream()
        subscriber = continuation
        return stream
    }

    func kill(_ id: String, signal: String) { stop(id, signal: signal, gracePeriod: nil) }
    func remove(_ id: String, force: Bool) { all[id] = nil }
    func remove(_ id: String, force: Bool, keepsVolumes: Bool) { all[id] = nil }
    func rename(_ id: String, to name: String) { all[id]?.name = name }
    func update(_ id: String, _ standalone: StandaloneContainer) { all[id]?.request?.standalone = standalone }
    func containers() -> [ContainerInfo] { Array(all.values) }
    func ensureImage(_ reference: String, registryAuth: String?) {}
    func unpause(_ id: String) {}
    func setHosts(_ id: String, _ hosts: [String]) {}
    func processes(_ id: String) -> [ProcessInfo] { [] }
    func fence(_ containerID: String, term: Range<Instant>?) -> Bool { term != nil }
    func isResponsive() -> Bool { !isHung }
    func condition(afterTrial: Bool) -> RuntimeCondition { RuntimeCondition(fault: fault) }
    func volumePlugins() -> [String] { [] }
    func waitForLog(_ id: String, beyond position: LogPosition) {}

    func runCommand(_ command: [String], in id: String) throws(SwarmError) -> CommandResult {
        throw SwarmError(.unimplemented, "containers in memory run no commands")
    }

    private var noFiles: SwarmError { SwarmError(.unimplemented, "containers in memory have no files") }

    func pathStatus(_ id: String, _ path: String) throws(SwarmError) -> PathStatus { throw noFiles }

    func readArchive(
        _ id: String, _ path: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) throws(SwarmError) { throw noFiles }

    func writeArchive(
        _ id: String, _ path: String, options: ArchiveOptions, _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) throws(SwarmError) { throw noFiles }

    func readLog(
        _ id: String, ofTask task: ObjectID, _ options: LogOptions, from position: LogPosition, bytesMax: Int
    ) throws(SwarmError) -> LogPiece {
        throw SwarmError(.unimplemented, "containers in memory write no logs")
    }
}
