import ClusterSecurity
import Consensus
import Dispatching
import Logging
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What the node's other parts do when a session opens or closes.
@NodeLoop
protocol SessionObserver: AnyObject, Sendable {
    func sessionWillOpen()
    /// A session with stored credentials has opened.
    func sessionResumed() async
    func sessionClosed()
    func swarmErased() async
}

/// Init, join, leave, unlock and restart: performs the steps that `LifecycleMachine` asks for.
@NodeLoop
final class ClusterLifecycle {
    /// As long as Docker's `swarm join` waits.
    nonisolated static let joinTimeout: Duration = .seconds(20)

    /// What a command's `prepare` step yields for its later steps.
    struct Plan {
        var credentials: SwarmCredentials
        var opening: SessionOpener.Mode
        /// A new swarm's first objects.
        var firstObjects: [StoreAction] = []
        var joinsAsManager = false
        /// A restored swarm's state.
        var snapshot: Snapshot?
    }

    weak var observer: (any SessionObserver)?
    private var machine = LifecycleMachine()
    private let context: NodeContext
    private let driver: NodeDriver
    private let opener: SessionOpener
    private var plan: Plan?
    /// The credentials of the session that closed last, for reopening it.
    private var closed: SwarmCredentials?

    init(_ context: NodeContext, _ driver: NodeDriver, _ opener: SessionOpener) {
        (self.context, self.driver, self.opener) = (context, driver, opener)
    }

    var state: LifecycleMachine.State { machine.state }
    var isChanging: Bool { machine.isChanging }
    var wasRemoved: Bool { machine.wasRemoved }
    /// Why this machine may not run as its node.
    var cloneRefusal: SwarmError? { state == .interrupted ? opener.clones.refusal : nil }
    var isRestartDue: Bool { machine.isRestartDue(at: context.clock.now()) }

    // MARK: Commands

    /// Continues where the node was when swarmd stopped.
    func resume() async throws(SwarmError) {
        guard let record = try NodeRecord.load(from: context.paths.record) else { return }
        let store = IdentityStore(directory: context.paths.certificates)
        let isLocked = try store.state() == .locked
        if isLocked {
            context.logger.warning("this manager is locked; its containers keep running. Run 'swarm unlock'")
        }
        do throws(SwarmError) {
            try await run(.resume(isLocked: isLocked)) { () throws(SwarmError) in
                Plan(credentials: SwarmCredentials(record: record, identity: try store.load()), opening: .stored)
            }
        } catch {
            guard error.reason == .duplicateNode else { throw error }
        }
    }

    func initialize(_ request: SwarmInitialization) async throws(SwarmError) -> ControlResponse {
        var nodeID = ""
        try await run(request.forceNewCluster ? .forceNewCluster : .initialize) { () throws(SwarmError) in
            let founder = SwarmFounder(self.context, request)
            let plan: Plan
            if let session = self.driver.session {
                plan = try founder.continuing(session, hasStore: self.driver.store.cluster != nil)
            } else {
                try self.requireNoStoredSwarm()
                plan = try await founder.newSwarm()
            }
            nodeID = plan.credentials.record.nodeID
            return plan
        }
        return .created(nodeID)
    }

    private enum EnrolmentState { case running, cancelled }
    /// Set while a join asks the managers for a certificate.
    private var enrolment: EnrolmentState?

    func join(_ request: SwarmJoining) async throws(SwarmError) {
        try await run(.join) { () async throws(SwarmError) in
            try self.requireNoStoredSwarm()
            self.enrolment = .running
            defer { self.enrolment = nil }
            return try await JoinClient(self.context, request).enrol { self.enrolment == .cancelled }
        }
    }

    func restore(_ credentials: SwarmCredentials, from snapshot: Snapshot) async throws(SwarmError) {
        try await run(.restore) { () throws(SwarmError) in
            try self.requireNoStoredSwarm()
            return Plan(credentials: credentials, opening: .stored, snapshot: snapshot)
        }
    }

    func unlock(_ text: String) async throws(SwarmError) {
        try await run(.unlock) { [paths = context.paths] () throws(SwarmError) in
            guard let record = try NodeRecord.load(from: paths.record) else {
                throw SwarmError(.conflict, SwarmText.notMember)
            }
            do throws(SwarmError) {
                let key = try UnlockKey(text)
                let identity = try IdentityStore(directory: paths.certificates).load(unlockKey: key)
                return Plan(
                    credentials: SwarmCredentials(record: record, identity: identity, unlockKey: key), opening: .stored)
            } catch {
                throw SwarmError(error.code, "swarm could not be unlocked: \(error.message)", cause: error.cause)
            }
        }
    }

    func leave(force: Bool) async throws(SwarmError) {
        if enrolment != nil {
            enrolment = .cancelled
            // The attempt that is under way ends within its timeout.
            while enrolment == .cancelled, await context.clock.sleep(for: .milliseconds(100)) {}
            return
        }
        let departure = Departure(driver)
        if !force { try await departure.awaitDemotion() }
        try await run(.leave(force: force)) { () throws(SwarmError) in
            if !force { try departure.checkSafety() }
            return nil
        }
    }

    /// The node machine repeats this until the node has left.
    func leaveAfterRemoval() {
        guard let first = try? machine.begin(.leave(force: true)) else { return }
        context.logger.warning("this node was removed by a manager and is leaving the swarm")
        machine.wasRemoved = true
        Task {
            guard let error = await run(from: first, prepare: { nil }) else { return }
            context.logger.error(
                "this node could not leave; run 'swarm leave --force' on it", metadata: ["error": "\(error)"])
        }
    }

    /// Reopens the session as if swarmd had restarted. Does nothing while another command runs.
    func restart() {
        guard let first = try? machine.begin(.restart) else { return }
        // `reopen` logs a failure, and the machine retries.
        Task { _ = await run(from: first, prepare: { nil }) }
    }

    /// Lets another manager lead, so that the swarm does not wait for an election.
    func transferLeadership() async {
        guard driver.machine.map({ $0.isLeader && $0.voters.count > 1 }) == true else { return }
        driver.step(.standDown)
        await driver.wait(upTo: .seconds(1)) { !$0.isLeader }
    }

    /// Starting another swarm must not overwrite one that could not be resumed or removed.
    private func requireNoStoredSwarm() throws(SwarmError) {
        guard context.paths.hasRecord else { return }
        throw SwarmError(
            .unavailable,
            "failed to restore this node's swarm state. Fix the error in swarmd's log and restart swarmd, or delete "
                + "\(context.paths.directory) to discard the state")
    }

    // MARK: Steps

    private typealias Prepare = @NodeLoop () async throws(SwarmError) -> Plan?

    private func run(_ command: LifecycleMachine.Command, prepare: Prepare) async throws(SwarmError) {
        if let cloneRefusal, command != .leave(force: true) { throw cloneRefusal }
        if let error = await run(from: try machine.begin(command), prepare: prepare) { throw error }
    }

    private func run(from first: LifecycleMachine.Effect, prepare: Prepare) async -> SwarmError? {
        var (effect, generator) = (first, SystemRandomNumberGenerator())
        while true {
            switch effect {
            case .finish(let error):
                plan = nil
                if state != .interrupted { closed = nil }
                return error
            case .perform(let step):
                var failure: SwarmError?
                do throws(SwarmError) { try await perform(step, prepare) } catch { failure = error }
                effect = machine.finishStep(failure, at: context.clock.now(), using: &generator)
            }
        }
    }

    private func perform(_ step: LifecycleMachine.Step, _ prepare: Prepare) async throws(SwarmError) {
        switch step {
        case .prepare: plan = try await prepare()
        case .save: try save()
        case .open: try await open(prepared.credentials, prepared.opening)
        case .reopen: try await reopen()
        case .bootstrap:
            let actions = try prepared.firstObjects
            _ = try await driver.write { .bootstrap(ticket: $0, actions) }
        case .rewriteLog: try await rewriteLog()
        case .installSnapshot:
            guard let snapshot = try prepared.snapshot else { throw SwarmError(.internal, "no backup was prepared") }
            try StateDirectory.make(context.paths.directory)
            try await context.ports.storage.install(snapshot, at: context.paths.log, for: prepared.credentials.identity)
        case .awaitAdmission:
            let isManager = try prepared.joinsAsManager
            let hasJoined = await driver.wait(upTo: Self.joinTimeout) {
                $0.session.session != nil && (!isManager || $0.isManager)
            }
            guard hasJoined else { throw SwarmError(.unavailable, SwarmText.joinTimeout) }
        case .awaitLeadership:
            guard await driver.wait(upTo: Self.joinTimeout, until: \.isLeader) else {
                throw SwarmError(.unavailable, "the new swarm has no leader yet; see swarmd's log")
            }
            await observer?.sessionResumed()
        case .transferLeadership: await transferLeadership()
        case .depart:
            context.logger.info("this node is leaving the swarm")
            await Departure(driver).run()
        case .removeTasks:
            for info in try await context.runtime.containers() where info.request?.standalone == nil {
                try await context.runtime.remove(info.id, force: true)
            }
        case .close: await close()
        case .erase:
            await observer?.swarmErased()
            do throws(SwarmError) { try StateDirectory.remove(context.paths.directory) } catch {
                context.logger.error("failed to delete the swarm state", metadata: ["error": "\(error)"])
            }
        }
    }

    private var prepared: Plan {
        get throws(SwarmError) {
            guard let plan else { throw SwarmError(.internal, "a step of a swarm command ran before it was prepared") }
            return plan
        }
    }

    /// An open session has newer credentials than the plan.
    private func save() throws(SwarmError) {
        if let session = driver.session { return try session.save() }
        try CredentialFiles(context).save(prepared.credentials)
    }

    private func open(_ credentials: SwarmCredentials, _ mode: SessionOpener.Mode) async throws(SwarmError) {
        observer?.sessionWillOpen()
        let wasRefused: Bool = cloneRefusal != nil
        do { try await opener.open(credentials, mode) } catch {
            guard error.reason == .duplicateNode else { throw error }
            closed = credentials
            closed?.record = (try? NodeRecord.load(from: context.paths.record)) ?? credentials.record
            if !wasRefused { context.logger.error("\(error)") }
            throw error
        }
        if mode == .stored { await observer?.sessionResumed() }
    }

    private func reopen() async throws(SwarmError) {
        guard let credentials = closed else { throw SwarmError(.unavailable, SwarmText.notMember) }
        do throws(SwarmError) { try await open(credentials, .stored) } catch {
            guard error.reason != .duplicateNode else { throw error }
            // If the attempt replaced a damaged log, the empty one must not pass for a new swarm's.
            if (try? NodeRecord.load(from: context.paths.record))?.isFounder == false {
                closed?.record.isFounder = false
            }
            context.logger.error(
                "failed to restore this node's swarm state; retrying, and containers keep running",
                metadata: ["error": "\(error)"])
            throw error
        }
    }

    private func close() async {
        guard let session = driver.session else { return }
        closed = session.credentials
        driver.detach()
        observer?.sessionClosed()
        await session.close()
    }

    /// `--force-new-cluster`: the log keeps its objects, with this node as the only manager.
    private func rewriteLog() async throws(SwarmError) {
        var next = try prepared.credentials
        let (paths, files): (StatePaths, CredentialFiles) = (context.paths, CredentialFiles(context))
        // The epoch goes first. Managers that return must never reach a quorum in the epoch in which this one is alone.
        try files.saveRecord(next.record, of: next.identity)
        let log = try context.ports.storage.open(paths.log, for: next.identity) { _ in }
        do throws(SwarmError) {
            _ = try await log.forceNewCluster(of: NodeMachine.memberID(of: next.record.nodeID))
        } catch {
            await log.shutdown()
            throw error
        }
        await log.shutdown()
        (next.record.isForced, next.record.isFounder) = (true, true)
        plan?.credentials = next
        // If the new addresses fail, the node reopens with the old ones, but the log is already the new cluster's.
        closed?.record.isForced = true
        closed?.record.isFounder = true
        closed?.record.epoch = next.record.epoch
        try files.saveRecord(next.record, of: next.identity)
    }
}
