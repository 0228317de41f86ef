import HostSystem
import Logging
import SwarmCore
import SwarmModel

/// What is known to be wrong with the programs that run a node's containers.
package struct RuntimeCondition: Sendable, Equatable {
    package struct Notice: Sendable, Equatable {
        package var message: String
        package var remedy: String
    }

    /// Why a trial container could not be set up.
    package var fault: String?
    /// Why the running containerd is not the installed one.
    package var notice: Notice?

    package init(fault: String? = nil) { self.fault = fault }
}

/// Notices that containerd, its shim, runc or crun was replaced, and finds out again what the node can do.
actor ProgramWatch {
    private static let tick: Duration = .seconds(2)
    /// Between the trials of a node that cannot start containers, and between attempts at a postponed restart.
    private static let retryInterval: Duration = .seconds(8)
    /// A package's files arrive one after the other.
    private static let quietTime: Duration = .milliseconds(500)
    /// How long starts wait for the rest of an upgrade that has left the node unable to start them.
    private static let upgradeTimeout: Duration = .seconds(30)
    /// How long a restart waits for transfers of layers: while containers can start, and while they cannot.
    private static let transferTimeouts: (working: Duration, broken: Duration) = (.seconds(600), .seconds(120))
    private static let faultCharactersMax: Int = 300

    private let configuration: RuntimeConfiguration
    private let trial: StartTrial
    /// It reaches the namespace of the trial containers.
    nonisolated let trialClient: ContainerdClient
    private let logger: Logger
    /// Nil for a containerd that is not ours.
    private var upgrade: ContainerdUpgrade?
    /// The files that the rest was learned about. Nil asks for a review.
    private var known: RuntimePrograms?
    private(set) var crun: CrunFitness
    private(set) var condition: RuntimeCondition = RuntimeCondition()
    private var changedAt: ContinuousClock.Instant?
    private var postponedAt: ContinuousClock.Instant?
    private var reviewedAt: ContinuousClock.Instant?
    private var reviewing: Task<Void, Never>?

    init(configuration: RuntimeConfiguration, client: ContainerdClient, logger: Logger) throws(SwarmError) {
        (self.configuration, self.logger) = (configuration, logger)
        trialClient = try client.another(namespace: client.namespace + "-trial")
        trial = StartTrial(
            container: TrialContainer(id: "start-trial", client: trialClient, configuration: configuration))
        crun = configuration.crun
    }

    /// Call it once containerd runs. One that was adopted may be older than its file.
    func begin(_ upgrade: ContainerdUpgrade?) async {
        self.upgrade = upgrade
        let programs: RuntimePrograms = RuntimePrograms(configuration)
        if let upgrade {
            let (running, installed) = (await upgrade.supervisor.program, await programs.containerd())
            guard programs.isComplete, running == installed else { return }
        }
        known = programs
    }

    /// Runs until the task is cancelled.
    func run() async {
        while await Ticks.next(every: Self.tick) {
            let isUnsettled: Bool = condition.fault != nil || postponedAt != nil
            if RuntimePrograms(configuration) != known || isUnsettled && isRetryDue { await review() }
        }
    }

    /// Gives a review that is under way a moment to end, so that it leaves no trial container.
    func finish() async {
        let deadline: ContinuousClock.Instant = .now + .seconds(5)
        while reviewing != nil, .now < deadline { await Task { try? await Task.sleep(for: .milliseconds(50)) }.value }
        trialClient.shutdown()
    }

    /// Holds a container's start back while programs are being replaced, and returns those that it will meet.
    @discardableResult func settle() async -> RuntimePrograms {
        var programs: RuntimePrograms = RuntimePrograms(configuration)
        let deadline: ContinuousClock.Instant = .now + Self.transferTimeouts.broken + Self.upgradeTimeout
        while programs != known || isAwaitingUpgrade, .now < deadline, !Task.isCancelled {
            if programs != known { await review() } else { try? await Task.sleep(for: Self.quietTime) }
            programs = RuntimePrograms(configuration)
        }
        return programs
    }

    /// Runs `body`, which creates a task. It is repeated once if a program was replaced under it.
    nonisolated(nonsending) func create(
        _ id: String, with runtime: String?, _ client: ContainerdClient,
        _ body: nonisolated(nonsending) () async throws(SwarmError) -> Void
    ) async throws(SwarmError) {
        let programs: RuntimePrograms = await settle()
        do throws(SwarmError) { try await body() } catch {
            guard !error.isUnanswered, error.code != .conflict else { throw error }
            guard RuntimePrograms(configuration) != programs else {
                if error.rpc?.isProcessRefused != true || error.rpc?.isProgramMissing != true { await suspect() }
                throw error
            }
            ShimProcess.end(of: id, client)
            await settle()
            try await body()
        }
        await didCreate(with: runtime)
    }

    /// A container that did start outweighs a trial.
    private func didCreate(with runtime: String?) {
        if condition.fault != nil, (runtime ?? NodeRuntimes.runc) == defaultRuntime?.name { learn(.passed) }
    }

    /// Finds out whether the container or the node is to blame for a failure.
    private func suspect() async {
        if condition.fault == nil, isRetryDue { await review() }
    }

    /// Only one runs at a time, and a caller's cancellation does not cut it short.
    func review() async {
        if reviewing == nil {
            reviewing = Task {
                await examine()
                (reviewing, reviewedAt) = (nil, .now)
            }
        }
        await reviewing?.value
    }

    private var isRetryDue: Bool { reviewedAt.map { $0 + Self.retryInterval < .now } ?? true }

    private var isAwaitingUpgrade: Bool {
        condition.fault != nil && (postponedAt != nil || changedAt.map { $0 + Self.upgradeTimeout > .now } == true)
    }

    /// Nil for a sandbox or a wrapper, in which the trial's container might not work.
    var defaultRuntime: NodeRuntimes.Runtime? {
        let runtime: NodeRuntimes.Runtime? = try? configuration.runtime(named: nil, crun: crun, hasReadOnlyMount: false)
        return [NodeRuntimes.runc, NodeRuntimes.crun].contains(runtime?.name) && runtime?.isShim == false
            ? runtime : nil
    }

    private func examine() async {
        var programs: RuntimePrograms = RuntimePrograms(configuration)
        let isChanged: Bool = programs != known
        if isChanged {
            for _ in 0..<20 {
                try? await Task.sleep(for: Self.quietTime)
                if exchange(&programs, with: RuntimePrograms(configuration)) == programs { break }
            }
            if programs.crun != known?.crun { await examineCrun(programs.crun) }
        }
        if isChanged || postponedAt != nil { await restart(programs) }
        if let defaultRuntime { learn(await trial.run(with: defaultRuntime)) }
        if isChanged { (known, changedAt) = (programs, .now) }
    }

    private func examineCrun(_ file: ProgramFile?) async {
        guard let path = file?.path else { return crun = .unsuitable("it is not installed") }
        crun = (try? await BlockingWork.run { [configuration] in CrunFitness(of: path, configuration) }) ?? crun
        guard case .unsuitable(let reason) = crun else { return }
        logger.warning("crun was replaced, and is not suitable", metadata: ["path": "\(path)", "reason": "\(reason)"])
    }

    private func restart(_ programs: RuntimePrograms) async {
        guard let upgrade else { return }
        let timeout: Duration = condition.fault == nil ? Self.transferTimeouts.working : Self.transferTimeouts.broken
        let isForced: Bool = postponedAt.map { $0 + timeout < .now } ?? false
        switch await upgrade.run(to: programs.containerd(), isForced: isForced) {
        case .current: (postponedAt, condition.notice) = (nil, nil)
        case .postponed:
            postponedAt = postponedAt ?? .now
            condition.notice = RuntimeCondition.Notice(
                message: "containerd was replaced on the disk, and its restart waits for calls such as a pull",
                remedy: "wait: swarmd restarts it within ten minutes, and containers keep running")
        case .refused(let notice):
            if notice != condition.notice {
                logger.warning("\(notice.message)", metadata: ["remedy": "\(notice.remedy)"])
            }
            (postponedAt, condition.notice) = (nil, notice)
        }
    }

    private func learn(_ outcome: StartTrial.Outcome) {
        switch outcome {
        case .unknown: break
        case .passed:
            if condition.fault.take() != nil { logger.info("this node can start containers again") }
        case .failed(let reason):
            // The text may differ each time, and every change would be written to the managers' store.
            guard condition.fault == nil || RuntimePrograms(configuration) != known else { return }
            condition.fault = String(reason.prefix(Self.faultCharactersMax).map { $0.isNewline ? " " : $0 })
            logger.error(
                "this node cannot start containers, and gets no new tasks. Those that run are kept",
                metadata: ["error": "\(reason)"])
        }
    }
}
