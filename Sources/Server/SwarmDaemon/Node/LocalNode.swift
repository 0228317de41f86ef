import Events
import Logging
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Creates the node's parts, connects them, and passes events from one to another.
@NodeLoop
final class LocalNode: NodeDriverDelegate, SessionObserver {
    /// How often the node checks what changes slowly: certificates, keys, peers and addresses.
    static let maintenanceInterval: Duration = .seconds(2)

    let context: NodeContext
    let driver: NodeDriver
    let lifecycle: ClusterLifecycle
    let certificates: Certificates
    let settings: SwarmSettings
    let standalone: StandaloneDriver
    let containers: Containers
    let networks: LocalNetworks
    let logs: Logs
    let calls: ClusterCallServer
    let nodeCalls: NodeCalls
    let features: [any DaemonFeature]
    private let announcer: NodeAnnouncer
    private let rotator: RootRotator
    private let autolock: Autolock
    private let gossipKeys: GossipKeyUpdater
    private let repair: SessionRepair
    private let clones: CloneGuard
    private let networkUpdater: NetworkUpdater
    private let tasks: TaskRunner
    private let readiness: ReadinessMonitor
    private let listeners: ListenerMonitor
    private let containerEvents: ContainerEvents
    private let clusterLog: ClusterEventLogger
    private var refusals = RefusalReporter()

    init(_ context: NodeContext) {
        self.context = context
        driver = NodeDriver(context)
        clusterLog = ClusterEventLogger(context, driver)
        containerEvents = ContainerEvents(context)
        networkUpdater = NetworkUpdater(context, driver)
        standalone = StandaloneDriver(context, driver, networkUpdater, containerEvents)
        containers = Containers(context, standalone, containerEvents)
        networks = LocalNetworks(context, driver, standalone)
        tasks = TaskRunner(context, driver, containerEvents)
        readiness = ReadinessMonitor(context, driver)
        listeners = ListenerMonitor(context, driver)
        logs = Logs(context, driver)
        calls = ClusterCallServer(context, driver)
        nodeCalls = NodeCalls(context, driver, calls)
        announcer = NodeAnnouncer(context, driver)
        let issuer = CertificateIssuer(context, driver)
        let opener = SessionOpener(context, driver, standalone, tasks, calls: calls)
        (lifecycle, clones) = (ClusterLifecycle(context, driver, opener), opener.clones)
        repair = SessionRepair(context, driver, lifecycle)
        certificates = Certificates(context, driver, issuer, announcer, repair)
        rotator = RootRotator(context, driver, certificates)
        autolock = Autolock(context, driver, lifecycle)
        gossipKeys = GossipKeyUpdater(context, driver)
        settings = SwarmSettings(context, driver, autolock)
        let parts = NodeParts(
            context: context, driver: driver, nodeCalls: nodeCalls, lifecycle: lifecycle,
            networkUpdater: networkUpdater, tasks: tasks, readiness: readiness, announcer: announcer)
        features = DaemonFeatures.all.map { $0.init(parts) }
        JoinCalls.add(to: calls, driver, Enrolment(context, driver, issuer), issuer, certificates)
        logs.addCalls(to: calls)
        clones.addCalls(to: calls)
        clones.onClone = { [weak lifecycle, announcer] in if $0 { lifecycle?.restart() } else { announcer.reset() } }
        NodeAccess.addCalls(to: calls)
        CanaryCounts.addCalls(to: calls, context.ports.network)
        NodeLoadExchange.addCalls(to: calls, driver)
        for feature in features { feature.addCalls(to: calls) }
        calls.onFailure = { [features] in for feature in features { feature.didFail($0, from: $1, $2) } }
        networkUpdater.standalone = standalone
        standalone.lifecycle = lifecycle
        lifecycle.observer = self
        driver.delegate = self
    }

    /// For the few features that show each other's state.
    nonisolated func feature<Feature: DaemonFeature>(_ type: Feature.Type) -> Feature? {
        features.lazy.compactMap { $0 as? Feature }.first
    }

    /// Resumes the node's swarm, if it has one, and adopts its containers. Returns the events for ``follow(_:)``.
    func start() async throws(SwarmError) -> AsyncStream<ContainerEvent> {
        // Subscribes before it lists containers: nothing in between is lost, and a repeated event changes nothing.
        let events = await context.runtime.events()
        // The agent needs the network configurations before it says what the kernel should hold.
        let stored = try await standalone.loadNetworks()
        try await lifecycle.resume()
        // Outside a swarm there is no agent to wait for. A locked node's tasks keep the networks that they have.
        if lifecycle.state == .inactive { networkUpdater.clearTaskNetworks() }
        try await standalone.adoptContainers(stored)
        return events
    }

    /// Passes the runtime's events to the parts until the task is cancelled.
    func follow(_ events: AsyncStream<ContainerEvent>) async {
        for await event in events {
            let published = containerEvents.publish(event)
            tasks.files.forward(event) { self.driver.step(.agent(.container(event))) }
            guard case .exited(let id, let code, _, let time, _) = event else { continue }
            Task {
                // A container that removes itself has no name to publish afterwards.
                await published.value
                standalone.step(.exited(containerID: id, code: code, at: time))
            }
        }
    }

    /// Does the periodic checks until the task is cancelled.
    func maintain() async {
        while await context.clock.tick(every: Self.maintenanceInterval) {
            repair.updateRecord()
            certificates.check()
            rotator.check()
            autolock.check()
            if let machine = driver.machine {
                refusals.report(machine, queries: context.ports.network.droppedQueries(), to: context.logger)
            }
            announcer.announce()
            gossipKeys.check()
            for feature in features { feature.tick() }
            clones.tick()
            repair.restartIfNeeded()
        }
    }

    func followRuntime() async { await announcer.followRuntime() }

    // MARK: The driver's events

    var isLocked: Bool { lifecycle.state == .locked }
    var cloneRefusal: SwarmError? { lifecycle.cloneRefusal }

    func perform(_ effect: AgentEffect) {
        if case .probe(let change) = effect { return readiness.apply(change) }
        if case .watchPorts(let task, let watch, let hasHadTime) = effect {
            return listeners.set(task, watch, hasHadTime: hasHadTime)
        }
        guard case .applyNetworking(let networking, let names, let version) = effect else {
            return tasks.perform(effect)
        }
        networkUpdater.setTaskNetworks(networking, names, version: version)
    }

    func didStep(attachments: [ContainerAttachment]?) {
        // A change of role does not wait for the next periodic check.
        if driver.isManager != (driver.session?.hasManagerCertificate == true) { certificates.check() }
        standalone.follow(attachments)
        clusterLog.followLeader()
        for feature in features { feature.didStep() }
    }

    func didReplay(_ commit: Commit) { for feature in features { feature.didReplay(commit) } }

    func didCommit(_ commit: Commit) {
        for feature in features { feature.willPublish(commit) }
        defer { for feature in features { feature.didCommit(commit) } }
        let volumeEvents = VolumeEvent.all(in: commit, driver.store)
        clusterLog.log(commit, volumes: volumeEvents)
        logs.notifyWatchers(of: commit)
        context.events.publishMoves(in: commit, driver)
        for change in commit.changes {
            switch change.after ?? change.before {
            case .cluster: autolock.check()
            case .task:
                for news in TaskNews.all(in: change) {
                    context.events.publish(news.event(at: commit.time) { driver.store.nodes[$0]?.displayName })
                }
            case .resource, nil: break
            case .service: for news in JobEvents.news(of: change, at: commit.time) { context.events.publish(news) }
            case .node, .network, .secret, .config: context.events.publish(.change(change, commit.time))
            }
        }
        for event in volumeEvents { context.events.publish(event.event(at: commit.time)) }
    }

    func needsManagerCertificate() { certificates.renewSoon() }
    func identityContested(by host: String) { clones.suspect(host) }
    func wasRemoved() { lifecycle.leaveAfterRemoval() }

    func epochChanged() {
        // A restored swarm may have older gossip keys, and an older description of this node.
        gossipKeys.reset()
        announcer.reset()
    }

    // MARK: The lifecycle's events

    func sessionWillOpen() {
        certificates.reset()
        announcer.reset()
        rotator.reset()
        gossipKeys.reset()
        repair.reset()
    }

    func sessionResumed() async {
        clones.compareClaims()
        await certificates.renewIfExpired()
    }

    func sessionClosed() {
        clusterLog.sessionClosed()
        tasks.cancelQueued()
        readiness.removeAll()
        listeners.removeAll()
        for feature in features { feature.sessionClosed() }
        networkUpdater.forgetTaskVersion()
    }

    func swarmErased() async {
        clones.swarmErased()
        for feature in features { feature.swarmErased() }
        // Standalone containers stay, on this node's own networks.
        networkUpdater.clearTaskNetworks()
        standalone.follow(nil)
        standalone.step(.swarmLeft)
        await networkUpdater.applyLocalNetworks()
    }
}
