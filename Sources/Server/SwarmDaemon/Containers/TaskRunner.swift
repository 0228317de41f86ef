import ContainerdRuntime
import Execution
import HostSystem
import Logging
import Monitoring
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Tracing

/// Performs the agent's effects on task containers, and reports the results to it.
@NodeLoop
final class TaskRunner {
    /// The delay between two attempts to stop a container. Each has the whole grace period.
    private static let stopRetryDelay: Duration = .seconds(1)
    /// No call to containerd takes longer.
    private static let operationTimeout: Duration = .seconds(60)
    private static let operationPollInterval: Duration = .milliseconds(20)

    let files: PersistedFiles
    let identities: TaskIdentities
    /// Throws unless this node has the copies of its volumes that a task claims. It runs before the container is
    /// created, and again before it starts.
    var checkVolumes: (@Sendable ([VolumeClaim], _ isStarting: Bool) async throws(SwarmError) -> Void)?
    private let context: NodeContext
    private let driver: NodeDriver
    private let events: ContainerEvents
    private var operations = ContainerOperations()

    init(_ context: NodeContext, _ driver: NodeDriver, _ events: ContainerEvents) {
        (self.context, self.driver, self.events) = (context, driver, events)
        files = PersistedFiles(context, NodeView(driver))
        identities = TaskIdentities(context, NodeView(driver))
    }

    func perform(_ effect: AgentEffect) {
        let (runtime, events) = (context.runtime, events)
        switch effect {
        case .ensureImage(let task, let image, let auth):
            // Not queued: a slow registry must not delay other tasks.
            run(task, .ensureImage, in: nil) { [owner = owner(of: task)] () throws(SwarmError) in
                try await PullOwner.run(for: owner) { () throws(SwarmError) in
                    try await runtime.ensureImage(image, registryAuth: auth)
                }
                return .imageReady
            }
        case .createContainer(let task, let asked):
            let request = HostGateway.resolve(asked, to: context.facts.defaultAddress)
                .inheriting(context.ports.network.hostResolver())
            let (claims, checkVolumes) = (claims(of: task), checkVolumes)
            run(task, .createContainer, in: .create) { [driver, generation = driver.generation] () throws(SwarmError) in
                try await runtime.create(request.checking(claims, with: checkVolumes))
                guard let info = try? await runtime.inspect(request.id) else { return .created }
                events.publish("create", info)
                if !info.imageVolumes.isEmpty {
                    await driver.step(.agent(.task(task, .imageVolumesFound(info.imageVolumes))), of: generation)
                }
                if !info.imagePorts.isEmpty {
                    await driver.step(.agent(.task(task, .imagePortsFound(info.imagePorts))), of: generation)
                }
                if !info.mountFindings.isEmpty {
                    await driver.step(.agent(.task(task, .mountsFound(info.mountFindings))), of: generation)
                }
                return .created
            }
        case .startContainer(let task, let id):
            if awaitsIdentity(task, id, driver, then: effect) { return }
            if let own = driver.machine?.agent.task(inContainer: id), own.awaitsClient {
                Task { [generation = driver.generation] in await startWithClient(task, id, of: generation) }
                return
            }
            guard files.hasFile(id) else { return start(task, id) }
            // Not queued: waiting for a manager must not delay other tasks.
            Task { [generation = driver.generation] in await restoreAndStart(task, id, of: generation) }
        case .stopContainer(let task, let id, let grace):
            // Not queued: a grace period must not delay other tasks.
            Task { [generation = driver.generation] in await stop(task, id, grace, of: generation) }
        case .removeContainer(let task, let id):
            run(task, .removeContainer, in: .remove) { () throws(SwarmError) in
                let info = try? await runtime.inspect(id)
                try await runtime.remove(id, force: true)
                if let info { events.publish("destroy", info) }
                return .removed
            }
        case .lease(let task, let id, let term):
            Task { [generation = driver.generation] in await fence(task, id, term, of: generation) }
        case .drain(let task, let effect): DrainRunner(context: context, driver: driver).perform(effect, for: task)
        case .applyNetworking, .probe, .watchPorts, .report, .awaitWithdrawal: break
        }
    }

    /// Drops the creations and starts that have not begun. The next agent would know nothing of them.
    func cancelQueued() { operations.withdraw() }

    /// Waits for the containers that an earlier agent was creating or starting, so that the runtime lists them all.
    func awaitRunningOperations() async {
        let deadline = context.clock.now() + Self.operationTimeout
        while operations.isMaking {
            guard context.clock.now() < deadline else {
                return context.logger.warning("containerd is slow to finish earlier calls; continuing without them")
            }
            // In a task of its own, so that the wait continues if the client has disconnected.
            _ = await Task { await context.clock.sleep(for: Self.operationPollInterval) }.value
        }
    }

    private func start(_ task: ObjectID, _ id: String) {
        let (claims, checkVolumes) = (claims(of: task), checkVolumes)
        run(task, .startContainer, in: .start) { [runtime = context.runtime] () throws(SwarmError) in
            let hasOwn: Bool = claims.contains { $0.path != nil }
            // A container that could not be created has no record, and its start says why.
            let info: ContainerInfo? = hasOwn ? try? await runtime.inspect(id) : nil
            let used: [VolumeClaim] = try info?.mountedClaims(among: claims) ?? claims.filter { $0.path == nil }
            if !used.isEmpty { try await checkVolumes?(used, true) }
            return .started(pid: try await runtime.start(id))
        }
    }

    private func fence(_ task: ObjectID, _ id: String, _ term: Range<Instant>?, of generation: Int) async {
        do throws(SwarmError) {
            if try await context.runtime.fence(id, term: term) {
                driver.step(.agent(.task(task, .leased)), of: generation)
            }
        } catch {
            driver.step(.agent(.task(task, .leaseFailed("fencing: \(error)"))), of: generation)
            // The container has just exited.
            guard error.code != .notFound else { return }
            context.logger.error(
                "failed to renew a task's lease", metadata: ["task.id": "\(task)", "error": "\(error)"])
        }
    }

    private func owner(of task: ObjectID) -> PoolOwner { PoolOwner(stack: driver.machine?.agent.stack(ofTask: task)) }

    private func claims(of task: ObjectID) -> [VolumeClaim] { driver.machine?.agent.volumeClaims(ofTask: task) ?? [] }

    private func restoreAndStart(_ task: ObjectID, _ id: String, of generation: Int) async {
        do throws(SwarmError) { try await files.restore(id) } catch {
            return driver.step(.agent(.task(task, .failed(.startContainer, error.description))), of: generation)
        }
        if generation == driver.generation { start(task, id) }
    }

    /// A one-off command starts once its client has attached, so that no output is lost and nothing runs unwatched.
    private func startWithClient(_ task: ObjectID, _ id: String, of generation: Int) async {
        for _ in 0..<1500 where generation == driver.generation {
            guard driver.machine?.agent.task(inContainer: id)?.desiredState == .complete else { break }
            guard await (context.runtime as? ContainerdRuntimeService)?.awaitsClient(id) == true else {
                return start(task, id)
            }
            await context.clock.sleep(for: .milliseconds(20))
        }
        let reason: String = "the command was not started, because no client attached to it within 30s"
        driver.step(.agent(.task(task, .failed(.startContainer, reason))), of: generation)
    }

    /// Retries until it succeeds, because nothing else would stop the container.
    private func stop(_ task: ObjectID, _ id: String, _ grace: Duration, of generation: Int) async {
        let span = driver.tracer?.span(for: .stopContainer, of: task)?.start()
        defer { span?.end() }
        while generation == driver.generation {
            do throws(SwarmError) {
                let info = try? await context.runtime.inspect(id)
                try await context.runtime.stop(id, signal: nil, gracePeriod: grace)
                if let info, info.state == .running { events.publish("stop", info) }
                return driver.step(.agent(.task(task, .stopped)), of: generation)
            } catch {
                context.logger.warning(
                    "failed to stop a container; retrying",
                    metadata: ["task.id": "\(task)", "container.id": "\(id)", "error": "\(error)"])
            }
            await context.clock.sleep(for: Self.stopRetryDelay)
        }
    }

    private func run(
        _ task: ObjectID, _ operation: TaskOperation, in queue: ContainerWork?,
        _ body: @escaping @Sendable () async throws(SwarmError) -> TaskEvent
    ) {
        let span = driver.tracer?.span(for: operation, of: task)
        let job: ContainerOperations.Operation = { [driver, generation = driver.generation] in
            let result: TaskEvent
            do throws(SwarmError) {
                if let span { result = try await span.run(body) } else { result = try await body() }
            } catch { result = .failed(operation, error.description, error.reason(in: operation)) }
            await driver.step(.agent(.task(task, result)), of: generation)
        }
        guard let queue else { return _ = Task { await job() } }
        operations.append(job, to: queue, for: owner(of: task))
        startOperations()
    }

    private func startOperations() {
        while let (claim, operation) = operations.begin() {
            Task {
                await operation()
                operations.end(claim)
                startOperations()
            }
        }
    }
}

extension ContainerRequest {
    /// Throws unless the node has the claimed volumes that the spec names. Only the runtime knows whether the container
    /// gets a slot's unnamed volume, so the result says which of those the node lacks.
    fileprivate func checking(
        _ claims: [VolumeClaim], with check: (@Sendable ([VolumeClaim], Bool) async throws(SwarmError) -> Void)?
    ) async throws(SwarmError) -> ContainerRequest {
        let named: [VolumeClaim] = claims.filter { claim in
            claim.path == nil || spec.mounts?.contains { $0.source == claim.name } == true
        }
        if !named.isEmpty { try await check?(named, false) }
        var checked: ContainerRequest = self
        for claim in claims {
            guard let path = claim.path, slotVolumes[path]?.name == claim.name else { continue }
            do throws(SwarmError) { try await check?([claim], false) } catch {
                checked.slotVolumes[path]?.refusal = error
            }
        }
        return checked
    }
}

extension SwarmError {
    /// Nil where only the words of runc or of a plugin tell.
    fileprivate func reason(in operation: TaskOperation) -> StatusReason? {
        if reason == .diskFull || reason == .diskReadOnly { return .nodeDiskFull }
        guard operation == .ensureImage else { return nil }
        if let refusal { return StatusReason(refusal) }
        if code == .notFound || reason == .noSuchImage { return .noSuchImage }
        return code == .unavailable || code == .deadlineExceeded ? .imageLookupFailed : nil
    }
}
