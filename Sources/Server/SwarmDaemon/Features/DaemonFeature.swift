import ContainerdRuntime
import Diagnostics
import DockerAPI
import EngineHTTP
import LinuxNetwork
import Logging
import NameService
import Ports
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// All that the daemon knows of a feature. Each has a folder beside this file, and a line in ``DaemonFeatures``.
///
/// Only the initializer is required. Hooks on the node's loop must return quickly.
@NodeLoop
protocol DaemonFeature: Sendable {
    /// Its flags and variables. Their values are in a ``FeatureSettings`` of the configuration.
    nonisolated static var settings: [DaemonSetting] { get }
    /// Throws if settings contradict each other. It reads no file, because commands such as a shutdown run it too.
    nonisolated static func validate(_ configuration: DaemonConfiguration) throws(SwarmError)
    /// Throws if the daemon could not run with these settings. Nothing on the machine has been changed yet.
    nonisolated static func checkBeforeStart(_ configuration: DaemonConfiguration, logger: Logger) throws(SwarmError)

    init(_ node: NodeParts)
    func addCalls(to calls: ClusterCallServer)
    /// Runs before the node resumes its swarm. Calls that need the kernel or containerd are added here.
    func start(on host: DaemonHost) async throws(SwarmError)
    func addRoutes(to router: inout Router, _ api: NodeAPI)
    /// An address of its own. `protect` gives the API's routes behind a policy.
    func listener(_ protect: (ListenerPolicy) -> Router, headers: [(String, String)]) throws(SwarmError) -> Listener?
    /// Runs in the background until the task is cancelled.
    func run(_ api: NodeAPI) async
    /// Saves what must not be lost, after the node has stopped.
    func stop() async

    /// Sees a client's request before it is submitted, and returns the principal to submit it as.
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    /// The same for a request that is only rehearsed. It must change nothing.
    nonisolated func willRehearse(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> Principal
    /// Submits a request in the node's place, or returns nil.
    nonisolated func submit(_ request: ControlRequest, as principal: Principal) async throws(SwarmError)
        -> ControlResponse?
    /// What the client should know about a spec that has just been stored, in the swarm or in a rehearsal's copy.
    nonisolated func warnings(about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI) async -> [String]
    /// Refuses or changes a standalone container, or the base image of a build.
    func admit(_ request: ContainerRequest, images: any ImageStore) async throws(SwarmError) -> ContainerRequest
    /// Its part of `swarmctl doctor`.
    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding]
    func addMetrics(to page: inout MetricsPage)
    /// Its certificates and credentials that end on a date. `doctor`, the dashboard and the metrics warn of them.
    func expiries() async -> [Expiry]

    /// Runs every ``LocalNode/maintenanceInterval``.
    func tick()
    func didStep()
    /// A commit from before the restart.
    func didReplay(_ commit: Commit)
    /// A commit's events are published between these two.
    func willPublish(_ commit: Commit)
    func didCommit(_ commit: Commit)
    /// Another node's call was refused, or has failed.
    func didFail(_ call: String, from origin: CallOrigin, _ error: SwarmError)
    func sessionClosed()
    func swarmErased()
}

extension DaemonFeature {
    nonisolated static var settings: [DaemonSetting] { [] }
    nonisolated static func validate(_ configuration: DaemonConfiguration) {}
    nonisolated static func checkBeforeStart(_ configuration: DaemonConfiguration, logger: Logger) {}
    func addCalls(to calls: ClusterCallServer) {}
    func start(on host: DaemonHost) async {}
    func addRoutes(to router: inout Router, _ api: NodeAPI) {}
    func listener(_ protect: (ListenerPolicy) -> Router, headers: [(String, String)]) -> Listener? { nil }
    func run(_ api: NodeAPI) async {}
    func stop() async {}
    nonisolated func willSubmit(_ request: ControlRequest, as principal: Principal) async -> Principal { principal }
    nonisolated func submit(_ request: ControlRequest, as principal: Principal) async -> ControlResponse? { nil }
    nonisolated func willRehearse(_ request: ControlRequest, as principal: Principal) async -> Principal { principal }
    nonisolated func warnings(about spec: ServiceSpec, rehearsedIn copy: ObjectStore?, _ api: NodeAPI) async -> [String]
    { [] }
    func admit(_ request: ContainerRequest, images: any ImageStore) async -> ContainerRequest { request }
    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] { [] }
    func addMetrics(to page: inout MetricsPage) {}
    func expiries() async -> [Expiry] { [] }
    func tick() {}
    func didStep() {}
    func didReplay(_ commit: Commit) {}
    func willPublish(_ commit: Commit) {}
    func didCommit(_ commit: Commit) {}
    func didFail(_ call: String, from origin: CallOrigin, _ error: SwarmError) {}
    func sessionClosed() {}
    func swarmErased() {}
}

/// The parts of the node that features are built on.
struct NodeParts: Sendable {
    let context: NodeContext
    /// Only for the features that `LayoutTests` lists. Others use ``view``.
    let driver: NodeDriver
    let nodeCalls: NodeCalls
    let lifecycle: ClusterLifecycle
    let networkUpdater: NetworkUpdater
    let tasks: TaskRunner
    let readiness: ReadinessMonitor
    let announcer: NodeAnnouncer

    var view: NodeView { NodeView(driver) }
}

/// What a real daemon has beyond the node's ports.
struct DaemonHost: Sendable {
    let api: NodeAPI
    let kernel: KernelNetwork
    let runtime: ContainerdRuntimeService
    /// The names that DNS answered while no daemon ran.
    let inheritedNames: ServiceDirectory
    /// The dashboard's texts, by name.
    let dashboardFiles: @Sendable () -> [String: String]

    var calls: ClusterCallServer { api.node.calls }
}
