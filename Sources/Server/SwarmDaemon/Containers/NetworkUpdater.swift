import Diagnostics
import LoadBalancer
import NameService
import Overlay
import SwarmNode

/// Merges the networks that tasks and standalone containers need, and applies them, one change at a time.
@NodeLoop
final class NetworkUpdater {
    typealias Failures = (containers: [String: String], ports: [PublishedPort.Key: String])

    weak var standalone: StandaloneDriver?
    weak var imports: ImportRelay?
    weak var edge: EdgeAgent?
    weak var scraping: ScrapeFeature?
    private let context: NodeContext
    private let driver: NodeDriver
    /// Nil until the agent knows what it needs. Until then the kernel stays as it was found.
    private var tasks: (networking: DesiredNetworking, names: NameSpaceView)?
    /// The versions that are not applied yet.
    private var taskVersion: UInt64?
    private var standaloneVersion: UInt64?
    private var isApplying = false
    private var haveImportsChanged = false
    private var trial: TrialNetwork?
    private var trialWaiter: CheckedContinuation<Failures, Never>?

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func setTaskNetworks(_ networking: DesiredNetworking, _ names: NameSpaceView, version: UInt64) {
        taskVersion = version
        setTasks(networking, names, driver.session?.record)
        applyChanges()
    }

    /// The swarm's ports are stored with the tasks, so that they stay protected between two sessions.
    private func setTasks(_ networking: DesiredNetworking, _ names: NameSpaceView, _ record: NodeRecord?) {
        let own = OwnHostPorts(context.configuration, record).all
        tasks = (networking, names)
        tasks?.networking.daemonPorts = own
        standalone?.step(.occupied(Set(networking.publishedPorts.map(\.key) + own.keys)))
    }

    func setStandaloneVersion(_ version: UInt64) {
        standaloneVersion = version
        applyChanges()
    }

    /// The names or the rules for the peers' services have changed.
    func applyImports() {
        haveImportsChanged = true
        applyChanges()
    }

    /// What tasks and standalone containers need. Nil until both are known.
    var networking: DesiredNetworking? {
        guard let tasks, let standalone, standalone.machine.isReady else { return nil }
        return standalone.machine.networking.merged(into: tasks.networking, tasks.names).0
    }

    /// Adds or removes `doctor`'s network, and returns when that is done. It needs ``networking``, and has one caller.
    @discardableResult func setTrial(_ network: TrialNetwork?) async -> Failures {
        await withCheckedContinuation { continuation in
            (trial, trialWaiter) = (network, continuation)
            applyChanges()
        }
    }

    /// The node is in no swarm.
    func clearTaskNetworks() { setTasks(DesiredNetworking(), NameSpaceView(), nil) }

    /// The next session's agent would take the version for one of its own.
    func forgetTaskVersion() { taskVersion = nil }

    /// Removes all but the standalone containers' networks, and returns when that is done.
    func applyLocalNetworks() async {
        // A change that is under way would bring the swarm's networks back.
        while isApplying, await context.clock.sleep(for: .milliseconds(20)) {}
        isApplying = true
        defer {
            isApplying = false
            applyChanges()
        }
        guard let local = standalone?.machine.networking else { return }
        var (networking, names) = local.merged(into: DesiredNetworking(), NameSpaceView())
        networking.daemonPorts = OwnHostPorts(context.configuration, nil).all
        _ = await context.ports.network.apply(networking, names) { _ in }
    }

    /// Waits until both sides are known, because whatever neither of them names is removed. Changes that arrive while
    /// one is applied are applied together afterwards.
    func applyChanges() {
        let hasChanges = taskVersion != nil || standaloneVersion != nil || haveImportsChanged || trialWaiter != nil
        guard !isApplying, hasChanges, let standalone, standalone.machine.isReady, tasks != nil else { return }
        isApplying = true
        // Not in this turn: after a restart, the agent has yet to learn which standalone containers keep their names.
        Task { await apply(standalone) }
    }

    private func apply(_ standalone: StandaloneDriver) async {
        guard let tasks else { return isApplying = false }
        let (forTasks, forStandalone) = (taskVersion, standaloneVersion)
        (taskVersion, standaloneVersion) = (nil, nil)
        let (networking, localNames) = standalone.machine.networking.merged(into: tasks.networking, tasks.names)
        var names = localNames
        if let zone = imports?.servedZone { names.directory.networks[zone.id] = zone }
        let needsImportRules = exchange(&haveImportsChanged, with: false)
        let endSpans = driver.tracer?.willApply(tasks.networking)
        let generation = driver.generation
        // A name must not resolve before its rules exist, nor a container start before them.
        if needsImportRules { await imports?.update(networking) }
        let waiter = trialWaiter.take()
        let (all, allNames) = trial?.merged(into: networking, names) ?? (networking, names)
        let (failures, ports) = await context.ports.network.apply(all, allNames) { [driver] id in
            driver.receive(.agent(.namespaceCreated(containerID: id)), of: generation)
        }
        waiter?.resume(returning: (failures, ports))
        await imports?.update(networking)
        scraping?.update(tasks.networking)
        await edge?.update(tasks.networking, tasks.names)
        endSpans?(ports)
        isApplying = false
        if let forTasks {
            let confirm: @NodeLoop () -> Void = { [driver] in
                driver.step(
                    .agent(.networkApplied(version: forTasks, failures: failures, ports: ports)), of: generation)
            }
            if let edge { edge.whenApplied(confirm) } else { confirm() }
        }
        if let forStandalone {
            standalone.step(.networkApplied(version: forStandalone, failures: failures, ports: ports))
        }
        applyChanges()
    }
}
