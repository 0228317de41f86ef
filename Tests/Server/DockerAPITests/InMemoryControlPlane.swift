import Dispatching
import LogGathering
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization

/// A single manager without a log or containers. The leader's own ``RequestHandler`` decides every write.
final class InMemoryControlPlane: ControlPlane {
    private struct State {
        var store = ObjectStore()
        var generator = SeededGenerator(seed: 1)
        var principals: [Principal] = []
    }

    private let state = Mutex(State())
    private let unsupported = SwarmError(.unimplemented, "not available in memory")
    let facts = NodeFacts()
    let runtime: any ContainerRuntime
    let images: any ImageStore
    let volumes: any VolumeStore

    /// Stores the objects as they are, without validation.
    init(_ objects: [StoreObject], runtime: EmptyRuntime = EmptyRuntime()) {
        (self.runtime, images, volumes) = (runtime, runtime, runtime)
        let transaction = Transaction(actions: objects.map { .create($0) }, time: now())
        state.withLock { _ = $0.store.apply(transaction, at: 1) }
    }

    /// The callers of ``submit(_:as:)`` so far.
    var principals: [Principal] { state.withLock { $0.principals } }

    func submit(_ request: ControlRequest, as principal: Principal) throws(SwarmError) -> ControlResponse {
        try state.withLock { state throws(SwarmError) in
            state.principals.append(principal)
            var handler = RequestHandler(store: state.store, time: now(), nodeID: "n1")
            handler.principal = principal
            let outcome = try handler.handle(request, using: &state.generator)
            _ = state.store.apply(Transaction(actions: outcome.actions, time: now()), at: state.store.index + 1)
            return outcome.response
        }
    }

    /// Only this node answers, and it has counted one connection of four for the canary.
    func measureCanary(of service: ObjectID, on nodes: [ObjectID]) -> CanaryMeasurement {
        var measurement = CanaryMeasurement()
        measurement.add(stable: 3, canary: 1, from: "n1")
        return measurement
    }

    func localState() -> LocalSwarmState {
        var local = LocalSwarmState()
        (local.state, local.nodeID, local.isManager) = (.active, "n1", true)
        return local
    }

    func snapshot() -> ObjectStore { state.withLock { $0.store } }
    func read() -> ObjectStore { snapshot() }
    func contents(ofVolumes names: [String], for principal: Principal) -> VolumeContents { VolumeContents() }
    func admitVolume(_ name: String, driver: Driver) {}
    func volumesNamedByServices(among names: [String]) -> [String] { names.filter { $0.hasPrefix("named-by-") } }
    func now() -> Timestamp { Timestamp(nanoseconds: 1_800_000_000_000_000_000) }
    func unlockKey() -> String { snapshot().cluster?.unlockKey ?? "" }
    func events(since: Timestamp?) -> AsyncStream<[SwarmEvent]> { AsyncStream { $0.finish() } }
    func publish(_ event: SwarmEvent) {}
    func assignedTasks() -> [SwarmTask] { [] }
    func assignedNetworks() -> [Network] { [] }
    func assignedServices() -> [ServiceEndpoints] { [] }
    func localNetworks() -> [LocalNetwork] { [] }
    func isRestarting(_ info: ContainerInfo) -> Bool { false }

    func gatherLogs(
        _ scope: LogScope, _ options: LogOptions, to deliver: @escaping @Sendable ([GatheredLine]) async throws -> Void
    ) {}

    func join(_ joining: SwarmJoining) throws(SwarmError) { throw unsupported }
    func unlock(_ key: String) throws(SwarmError) { throw unsupported }
    func createContainer(_ request: ContainerRequest) throws(SwarmError) { throw unsupported }
    func startContainer(_ id: String) throws(SwarmError) { throw unsupported }
    func stopContainer(_ id: String, signal: String?, gracePeriod: Duration?) throws(SwarmError) { throw unsupported }
    func restartContainer(_ id: String, signal: String?, gracePeriod: Duration?) throws(SwarmError) {
        throw unsupported
    }
    func killContainer(_ id: String, signal: String) throws(SwarmError) { throw unsupported }
    func removeContainer(_ id: String, force: Bool, keepsVolumes: Bool) throws(SwarmError) { throw unsupported }
    func renameContainer(_ id: String, to name: String) throws(SwarmError) { throw unsupported }
    func setRestartRule(_ id: String, _ rule: RestartRule) throws(SwarmError) { throw unsupported }
    func removeLink(_ id: String, alias: String) throws(SwarmError) { throw unsupported }
    func connectContainer(_ id: String, _ endpoint: StandaloneEndpoint) throws(SwarmError) { throw unsupported }
    func disconnectContainer(_ id: String, network: String, force: Bool) throws(SwarmError) { throw unsupported }
    func createLocalNetwork(_ asked: LocalNetwork) throws(SwarmError) -> String { throw unsupported }
    func removeLocalNetwork(_ id: String) throws(SwarmError) { throw unsupported }
}
