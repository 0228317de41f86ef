import ContainerdRuntime
import DNSServer
import Execution
import LinuxNetwork
import Logging
import Overlay
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// What the agent asks of this machine: containers, the kernel's network, names.
extension NodeDriver {
    /// No call to containerd takes longer.
    private static let formerOperationsTimeout: Duration = .seconds(60)
    private static let formerOperationsPause: Duration = .milliseconds(20)

    func perform(_ effect: AgentEffect) {
        let service = self.service
        switch effect {
        case .ensureImage(let task, let image, let auth):
            // Not queued: a slow registry must not hold up others' starts.
            run(task, .ensureImage, .imageReady, in: nil) { () throws(SwarmError) in
                try await service.ensureImage(image, registryAuth: auth)
            }
        case .createContainer(let task, let asked):
            let request = HostGateway.resolve(asked, to: facts.defaultAddress).inheriting(names.host.read())
            run(task, .createContainer, .created, in: .create) { () throws(SwarmError) in
                try await service.create(request)
                guard let info = try? await service.inspect(request.id) else { return }
                await self.publish("create", info)
            }
        case .startContainer(let task, let id):
            let generation = self.generation
            enqueue(.start) {
                do throws(SwarmError) {
                    let pid = try await service.start(id)
                    await self.step(.agent(.task(task, .started(pid: pid))), of: generation)
                } catch {
                    await self.step(
                        .agent(.task(task, .failed(.startContainer, error.description))), of: generation)
                }
            }
        case .stopContainer(let task, let id, let grace):
            // Not queued: a grace period must not hold up others' starts.
            let generation = self.generation
            Task { await self.stop(task, id, grace, of: generation) }
        case .removeContainer(let task, let id):
            run(task, .removeContainer, .removed, in: .remove) { () throws(SwarmError) in
                let info = try? await service.inspect(id)
                try await service.remove(id, force: true)
                if let info { await self.publish("destroy", info) }
            }
        case .applyNetworking(let networking, let view, let version):
            (agentNetwork, wantedAgentVersion) = ((networking, view), version)
            stepContainers(.occupied(Set(networking.publishedPorts.map(\.key))))
            if !isApplyingNetwork { applyNetwork() }
        case .report, .awaitWithdrawal: break
        }
    }

    /// Again until it is done: nobody else would end a container that its task has given up.
    private func stop(_ task: ObjectID, _ id: String, _ grace: Duration, of generation: Int) async {
        var grace = grace
        while generation == self.generation {
            do throws(SwarmError) {
                let info = try? await service.inspect(id)
                try await service.stop(id, gracePeriod: grace)
                if let info, info.state == .running { publish("stop", info) }
                return step(.agent(.task(task, .stopped)), of: generation)
            } catch {
                logger.warning(
                    "a container does not stop; it is tried again",
                    metadata: ["task.id": "\(task)", "container.id": "\(id)", "error": "\(error)"])
            }
            grace = Self.stopRetryPause
            try? await Task.sleep(for: Self.stopRetryPause)
        }
    }

    private func run(
        _ task: ObjectID, _ operation: TaskOperation, _ answer: TaskEvent, in queue: ContainerWork?,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Void
    ) {
        let generation = self.generation
        let job: @Sendable () async -> Void = {
            do throws(SwarmError) {
                try await body()
                await self.step(.agent(.task(task, answer)), of: generation)
            } catch {
                await self.step(.agent(.task(task, .failed(operation, error.description))), of: generation)
            }
        }
        if let queue { enqueue(queue, job) } else { Task { await job() } }
    }

    private func enqueue(_ queue: ContainerWork, _ operation: @escaping @Sendable () async -> Void) {
        operations.append(operation, to: queue)
        startOperations()
    }

    private func startOperations() {
        while let (queue, operation) = operations.begin() {
            Task {
                await operation()
                self.operations.end(queue)
                self.startOperations()
            }
        }
    }

    /// Waits for what a former agent was making: until then the runtime does not tell of all that there will be.
    func finishFormerOperations() async {
        let deadline = SystemClock.now() + Self.formerOperationsTimeout
        while operations.isMaking {
            guard SystemClock.now() < deadline else {
                return logger.warning("containerd takes too long for what it was asked before; it is not waited for")
            }
            try? await Task.sleep(for: Self.formerOperationsPause)
        }
    }

    /// One change of the kernel at a time; what piled up meanwhile goes together, next.
    ///
    /// Not before both halves are known: what one of them does not name yet would be torn down.
    func applyNetwork() {
        guard wantedAgentVersion != nil || wantedStandaloneVersion != nil, standalone.isReady,
            let agentNetwork
        else { return }
        let (agentVersion, standaloneVersion) = (wantedAgentVersion, wantedStandaloneVersion)
        (wantedAgentVersion, wantedStandaloneVersion) = (nil, nil)
        let (networking, view) = standalone.networking.merged(
            into: agentNetwork.networking, agentNetwork.view)
        isApplyingNetwork = true
        let generation = self.generation
        Task {
            await self.names.prepare(view)
            let report = await self.network.apply(networking)
            var failures = report.sandboxes
            for (id, reason) in report.networks {
                for (container, sandbox) in networking.sandboxes
                where sandbox.interfaces.contains(where: { $0.networkID == id }) {
                    failures[container] = failures[container] ?? reason
                }
            }
            let refused = await self.names.apply(view)
            failures.merge(refused) { first, _ in first }
            self.isApplyingNetwork = false
            if let agentVersion {
                self.step(
                    .agent(.networkApplied(version: agentVersion, failures: failures, ports: report.ports)),
                    of: generation)
            }
            if let standaloneVersion {
                self.stepContainers(
                    .networkApplied(version: standaloneVersion, failures: failures, ports: report.ports))
            }
            if !self.isApplyingNetwork { self.applyNetwork() }
        }
    }
}
