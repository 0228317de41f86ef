package import Dispatching
import Execution
import LoadBalancer
import NameService
import Overlay
import Ports
package import SwarmCore
package import SwarmModel

/// The worker's half of a node: assignments in, runtime and network operations out.
package struct AgentMachine: Sendable {
    package internal(set) var assignment: Assignment?
    var machines: [ObjectID: TaskMachine] = [:]
    var tasks: [ObjectID: SwarmTask] = [:]
    /// Tasks that are only an address of a standalone container; the container itself is none of this machine's.
    var attachments: [ObjectID: SwarmTask] = [:]
    /// Those of them whose container is on the network.
    var attached: Set<ObjectID> = [] { didSet { if attached != oldValue { isNetworkStale = true } } }
    var taskIDsByContainer: [String: ObjectID] = [:]
    /// Addresses on the node-local network, by container.
    var localAddresses: [String: IPv4Address] = [:]
    /// By name.
    var configurations: [String: LocalNetwork] = [:] {
        didSet { if configurations != oldValue { isNetworkStale = true } }
    }
    /// What a network must avoid if its configuration has no subnet.
    var occupiedSubnets: [IPv4Subnet] = []
    /// By task and network: what this node has given from its configurations.
    var givenAddresses: [ObjectID: [ObjectID: IPv4Subnet]] = [:]
    var networkVersion: UInt64 = 0
    private(set) var appliedNetworkVersion: UInt64 = 0
    /// Tasks that wait for a network version, and for what.
    var waiting: [(version: UInt64, task: ObjectID, event: TaskEvent)] = []
    private(set) var found: [String: ContainerInfo]?
    /// Exits that were heard of before it was known what the runtime holds.
    private var earlyExits: [String: Int] = [:]
    /// The findings of containers that no task has adopted yet.
    private var earlyFindings: [String: [MountFinding]] = [:]
    private static let earlyExitsMax = 4096
    private var isLeaving = false
    /// The assignment is of before the restart.
    private var isProvisional = false
    var unreachable: Set<ObjectID> = [] {
        didSet { if unreachable != oldValue { isNetworkStale = true } }
    }
    var peers: [ObjectID: IPv4Address] = [:] {
        didSet { if peers != oldValue { isNetworkStale = true } }
    }
    var generator: SeededGenerator
    let facts: AgentFacts
    private(set) var reported: [ObjectID: TaskStatus] = [:]
    /// Whether anything happened that names, balancers or interfaces depend on; most events are none of theirs.
    var isNetworkStale = true
    private var lastNetworking: DesiredNetworking?
    private var lastView: NameSpaceView?
    private(set) var index = TaskNetworkIndex()
    private(set) var serviceIndex = ServiceNetworkIndex()
    private var policies = PolicyIndex()
    /// The tasks as they were last reconciled; nil when the next assignment must be reconciled in full.
    private var reconciled: TaskList?
    /// Tasks that are being removed because the assignment no longer lists them.
    private var unlisted: Set<ObjectID> = []
    /// Tasks whose machine has run since the last `settle()`.
    private var touched: Set<ObjectID> = []
    /// Whether `localAddresses` may hold addresses of containers that no task has adopted.
    private var hasUncheckedAddresses = false
    private var storage = StorageGate()
    private(set) var sidecars = LocalSidecars()
    private var probes = TaskProbes()
    /// The length of each lease that a task needs now.
    private(set) var leases: [ObjectID: Duration] = [:]
    /// The tasks whose fence needs no lease any more, with the fence's number.
    private(set) var endedLeases: [ObjectID: Int] = [:]
    private var portWatches = PortWatches()
    private(set) var external: ExternalEndpoints
    package private(set) var counts = TaskCounts()

    package init(facts: AgentFacts, seed: UInt64) {
        (self.facts, peers) = (facts, facts.formerDataPaths)
        generator = SeededGenerator(seed: seed)
        external = ExternalEndpoints(formerlyServing: facts.servingExternalEndpoints)
    }

    package mutating func receive(_ event: AgentEvent, at time: Timestamp) -> [AgentEffect] {
        var effects: [AgentEffect] = []
        switch event {
        case .configured(let list, let occupied):
            occupiedSubnets = occupied
            configurations = Dictionary(list.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
            if let assignment { noteAttachments(assignment) }
        case .found(let all):
            recallAddresses(of: all)
            (reconciled, hasUncheckedAddresses) = (nil, true)
            let containers = all.filter { $0.request?.standalone == nil }
            let sorted = Self.sort(containers)
            found = sorted.byTask
            effects += sorted.removals
            for (task, info) in found ?? [:] {
                guard let code = earlyExits[info.id] else { continue }
                markExited(task, code)
            }
            earlyExits = [:]
            for info in containers where info.labels[Label.taskID] != nil {
                guard let text = info.labels[Label.localAddress], let address = IPv4Address(text) else {
                    continue
                }
                localAddresses[info.id] = address
            }
            if let assignment {
                noteAttachments(assignment)
                effects += isProvisional ? resume(at: time) : reconcile(at: time)
            }
        case .restored(let assignment):
            guard self.assignment == nil, !isLeaving else { return [] }
            hold(assignment)
            isProvisional = true
            effects += resume(at: time)
        case .assigned(let assignment):
            guard !isLeaving else { return [] }
            hold(assignment)
            isProvisional = false
            if found != nil { effects += reconcile(at: time) }
        case .task(let id, let taskEvent):
            if case .started = taskEvent, let task = tasks[id] {
                counts.started(task)
                let common: [TaskPort] = commonPorts(beside: task) ?? []
                machines[id]?.commonPorts = common
            }
            effects += step(id, at: time) { $0.receive(taskEvent, at: time) }
        case .externalReadiness(let id, let isReady): if external.record(id, isReady: isReady) { isNetworkStale = true }
        case .container(let containerEvent): effects += observe(containerEvent, at: time)
        case .networkApplied(let version, let failures, let ports):
            effects += networkApplied(version, failures: failures, ports: ports, at: time)
        case .namespaceCreated(let containerID):
            guard let id = taskIDsByContainer[containerID] else { break }
            effects += step(id, at: time) { $0.receive(.namespaceCreated, at: time) }
        case .unreachable(let nodes): unreachable = nodes
        case .peers(let addresses): peers = addresses
        case .attached(let ids): attached = ids
        case .standaloneWriters(let writers): storage.volumes.standaloneWriters = writers
        case .leave:
            isLeaving = true
            for id in machines.keys.sorted() { effects += step(id, at: time) { $0.remove(at: time) } }
            // What waits for a manager's word will not get it.
            for (id, info) in (found ?? [:]).sorted(by: { $0.key < $1.key }) {
                effects.append(.removeContainer(task: id, containerID: info.id))
            }
        }
        storage.observe(event)
        // Gates depend only on steps, which only move forward, so this ends.
        while true {
            for id in touched { storage.follow(id, machines[id], tasks[id], hostname: facts.hostname) }
            for (id, wait) in storage.decide() { effects += step(id, at: time) { $0.setStorageWait(wait, at: time) } }
            let gates = sidecars.changes(after: touched, in: self)
            guard !gates.isEmpty else { return effects + settle() }
            for (id, gate) in gates { effects += step(id, at: time) { $0.setGate(gate, at: time) } }
        }
    }

    /// Whether nothing of the swarm runs here any more.
    package var isEmpty: Bool { machines.isEmpty }
    package func containerID(ofTask id: ObjectID) -> String? { machines[id]?.containerID }
    package func volumeClaims(ofTask id: ObjectID) -> [VolumeClaim] { tasks[id]?.volumeClaims ?? [] }
    /// The service that lets nothing else write to the volume on this node.
    package func singleWriter(of volume: String) -> String? {
        storage.volumes.owner(of: volume, assigned: assignment?.tasks ?? TaskList(), hostname: facts.hostname)
    }
    /// Whether it is known what ran here before this agent did.
    package var knowsContainers: Bool { found != nil }

    // MARK: Steps

    private mutating func hold(_ new: Assignment) {
        var restacked: Set<ObjectID> = []
        for change in new.services.changes(since: assignment?.services ?? []) {
            external.update(change.id, from: change.old, to: change.new)
            if change.old?.stack != change.new?.stack { restacked.insert(change.id) }
            isNetworkStale = true
        }
        // A task's resolver scope holds the stack of its service.
        if !restacked.isEmpty { touched.formUnion(index.tasks(of: restacked)) }
        if assignment?.networks != new.networks { isNetworkStale = true }
        assignment = new
        noteAttachments(new)
    }

    private mutating func reconcile(at time: Timestamp) -> [AgentEffect] {
        guard let assignment else { return [] }
        var effects: [AgentEffect] = []
        var (changed, removed) = assignment.tasks.changes(since: reconciled ?? TaskList())
        if reconciled == nil { removed = Set(machines.keys).subtracting(changed.map(\.id)).sorted() }
        reconciled = assignment.tasks
        for task in changed where !task.isAttachment {
            unlisted.remove(task.id)
            sidecars.add(task)
            let before = tasks.updateValue(addressed(task), forKey: task.id)
            if task.isAbandoned == true, let before, gracePeriod(of: task) < gracePeriod(of: before) {
                effects += step(task.id, at: time) { $0.shortenGracePeriod() }
            }
            if machines[task.id] == nil { effects += adopt(task, at: time) }
            if before?.fence != task.fence {
                for id in [task.id] + sidecars.sidecars(of: task.id) {
                    effects += step(id, at: time) { $0.setFence(task.fence, at: time) }
                }
            }
            effects += step(task.id, at: time) { $0.receive(.desired(task.desiredState), at: time) }
            effects += step(task.id, at: time) { $0.setReadinessProbe(task.options.hasReadinessProbe, at: time) }
            effects += step(task.id, at: time) { $0.setPorts(of: task, at: time) + $0.followRole(of: task) }
            if before?.serviceLabels?[PortAddress.label] != task.serviceLabels?[PortAddress.label] {
                isNetworkStale = true
            }
            if before?.volumeWait == .arriving, task.volumeWait == nil {
                effects += step(task.id, at: time) { $0.volumesArrived(at: time) }
            }
            if (before?.quarantine == nil) != (task.quarantine == nil) {
                effects += step(task.id, at: time) { $0.setQuarantined(task.quarantine != nil, at: time) }
            }
        }
        for id in removed where machines[id] != nil {
            unlisted.insert(id)
            // Managers forget a task that still runs only when they have given up waiting for its node.
            tasks[id]?.isAbandoned = true
            effects += step(id, at: time) { $0.remove(at: time) }
        }
        // Containers of tasks that are no longer ours: left over from before a restart.
        for (id, info) in (found ?? [:]).sorted(by: { $0.key < $1.key }) where machines[id] == nil {
            storage.addLeftover(info, of: id)
            effects.append(.removeContainer(task: id, containerID: info.id))
        }
        isNetworkStale = isNetworkStale || found?.isEmpty == false
        found = [:]
        earlyFindings = [:]
        return effects
    }

    private mutating func noteAttachments(_ assignment: Assignment) {
        let own = assignment.tasks.attachments.filter { !$0.status.state.isTerminal && $0.desiredState <= .running }
        if knowsContainers {
            // Who gets none is told so with its attachment.
            for task in own { try? giveAddresses(to: task) }
        }
        let former = attachments
        attachments = Dictionary(own.map { ($0.id, addressed($0)) }, uniquingKeysWith: { first, _ in first })
        for id in former.keys where attachments[id] == nil { reported[id] = nil }
        if attachments != former { isNetworkStale = true }
    }

    /// Goes on with what runs, on the word that managers gave before the restart.
    private mutating func resume(at time: Timestamp) -> [AgentEffect] {
        guard let assignment, let found else { return [] }
        isNetworkStale = true
        var effects: [AgentEffect] = []
        for task in assignment.tasks {
            guard let state = found[task.id]?.state, state == .running || state == .paused else { continue }
            tasks[task.id] = addressed(task)
            sidecars.add(task)
            effects += adopt(task, at: time)
            effects += step(task.id, at: time) { $0.receive(.desired(task.desiredState), at: time) }
        }
        return effects
    }

    private mutating func adopt(_ task: SwarmTask, at time: Timestamp) -> [AgentEffect] {
        let info = found?.removeValue(forKey: task.id)
        let containerID =
            info?.id ?? task.status.containerStatus?.containerID ?? Identifier.randomHex(using: &generator)
        // The image may bring a check that the task does not name; the runtime knows of it.
        let hasFoundCheck = (info?.health ?? HealthStatus.none) != HealthStatus.none
        var machine = TaskMachine(
            task: task, containerID: containerID, hasHealthCheck: facts.hasHealthCheck(task) || hasFoundCheck,
            isFenced: lease(of: task) != nil)
        _ = machine.setFence(leaseHolder(for: task)?.fence, at: time)
        machine.hostModePorts = numbered(machine.hostModePorts)
        if let info, info.state == .running { _ = machine.receive(.imageVolumesFound(info.imageVolumes), at: time) }
        if let info, task.status.state < .running { _ = machine.receive(.imagePortsFound(info.imagePorts), at: time) }
        if let info, !task.status.state.isTerminal {
            _ = machine.receive(.mountsFound(earlyFindings[info.id] ?? info.mountFindings), at: time)
        }
        taskIDsByContainer[containerID] = task.id
        let event: TaskEvent
        switch info?.state {
        case .created: event = .adopted(.created)
        case .running, .paused:
            event = .adopted(.running(pid: info?.pid ?? 0, isHealthy: info?.health == .healthy))
        case .exited:
            event = .adopted(.exited(code: info?.exitCode ?? 137, cause: info?.wasFenced == true ? .fenced : nil))
        case nil: event = task.status.state > .assigned ? .adopted(.missing) : .begin
        }
        machines[task.id] = machine
        isNetworkStale = true
        // The leader replaces such a sidecar.
        let stop: [TaskEvent] = hasLostNamespace(task, info) ? [.desired(.shutdown)] : []
        return ([event] + stop).flatMap { event in step(task.id, at: time) { $0.receive(event, at: time) } }
    }

    /// Runs one task's machine and turns its operations into effects.
    private mutating func step(
        _ id: ObjectID, at time: Timestamp, _ body: (inout TaskMachine) -> [TaskOperation]
    ) -> [AgentEffect] {
        guard var machine = machines[id] else { return [] }
        let operations = body(&machine)
        machines[id] = machine
        touched.insert(id)
        var effects: [AgentEffect] = []
        for operation in operations {
            // The others have withdrawn it before this node heard of it, whose own names and balancers may follow.
            if operation == .withdraw, tasks[id]?.isAbandoned == true {
                effects += step(id, at: time) { $0.receive(.withdrawn, at: time) }
                continue
            }
            do throws(SwarmError) {
                if let effect = try perform(operation, for: id) { effects.append(effect) }
            } catch {
                let failure = TaskEvent.failed(operation, error.description)
                effects += step(id, at: time) { $0.receive(failure, at: time) }
            }
        }
        return effects
    }

    /// - Returns: what the node must do; nil when the next network version does it.
    private mutating func perform(
        _ operation: TaskOperation, for id: ObjectID
    ) throws(SwarmError) -> AgentEffect? {
        guard let machine = machines[id], let task = tasks[id] else { return nil }
        let containerID = machine.containerID
        switch operation {
        case .ensureImage:
            return .ensureImage(
                task: id, image: task.spec.containerSpec?.image ?? "", registryAuth: task.registryAuth)
        case .attachNetwork:
            guard task.partnerID == nil else { return nil }
            try giveAddresses(to: task)
            tasks[id] = addressed(task)
            waiting.append((networkVersion + 1, id, .networkAttached))
            allocateLocalAddress(for: containerID, task)
            return nil
        case .withdraw:
            waiting.append((networkVersion + 1, id, .withdrawn))
            return nil
        case .detachNetwork:
            return nil
        case .createContainer:
            return .createContainer(task: id, try containerRequest(task, containerID))
        case .startContainer: return .startContainer(task: id, containerID: containerID)
        case .stopContainer:
            return .stopContainer(task: id, containerID: containerID, gracePeriod: gracePeriod(of: task))
        case .removeContainer: return .removeContainer(task: id, containerID: containerID)
        }
    }

    private mutating func observe(_ event: ContainerEvent, at time: Timestamp) -> [AgentEffect] {
        noteUnadopted(event)
        switch event {
        case .started, .signalled, .execEnded, .runtimeRestarted: return []
        case .mounts(let containerID, let findings):
            guard let id = taskIDsByContainer[containerID] else {
                if found?.isEmpty != true, earlyFindings.count < Self.earlyExitsMax {
                    earlyFindings[containerID] = findings
                }
                return []
            }
            return step(id, at: time) { $0.receive(.mountsFound(findings), at: time) }
        case .exited(let containerID, let code, let oomKilled, _, let cause):
            guard let id = taskIDsByContainer[containerID] else { return [] }
            if oomKilled { counts.ranOutOfMemory(tasks[id]) }
            return step(id, at: time) { $0.receive(.exited(code: code, oomKilled: oomKilled, cause: cause), at: time) }
        case .failedChecks(let containerID, let failed):
            guard let id = taskIDsByContainer[containerID] else { return [] }
            return step(id, at: time) { $0.receive(.failedChecks(failed), at: time) }
        case .health(let containerID, let status, let output):
            guard let id = taskIDsByContainer[containerID] else { return [] }
            let event: TaskEvent
            switch status {
            case .none: return []
            // Only now is the image's own check known; the runtime says so before the container starts.
            case .starting: event = .healthCheckFound
            case .healthy, .unhealthy: event = .health(isHealthy: status == .healthy, output: output)
            }
            return step(id, at: time) { $0.receive(event, at: time) }
        }
    }

    /// What happens to a container before its task is known here must not be lost: it is adopted as it is then.
    private mutating func noteUnadopted(_ event: ContainerEvent) {
        switch event {
        case .started, .signalled, .execEnded, .mounts, .failedChecks, .runtimeRestarted: break
        case .exited(let containerID, let code, _, _, _):
            guard taskIDsByContainer[containerID] == nil else { return }
            if found == nil, earlyExits.count < Self.earlyExitsMax { earlyExits[containerID] = code }
            guard let task = found?.first(where: { $0.value.id == containerID })?.key else { return }
            markExited(task, code)
        case .health(let containerID, let status, _):
            guard taskIDsByContainer[containerID] == nil,
                let task = found?.first(where: { $0.value.id == containerID })?.key
            else { return }
            found?[task]?.health = status
        }
    }

    private mutating func markExited(_ task: ObjectID, _ code: Int) {
        found?[task]?.state = .exited
        found?[task]?.exitCode = code
    }

    private mutating func networkApplied(
        _ version: UInt64, failures: [String: String], ports: [PublishedPort.Key: String], at time: Timestamp
    ) -> [AgentEffect] {
        appliedNetworkVersion = max(appliedNetworkVersion, version)
        let ready = waiting.filter { $0.version <= version }
        waiting.removeAll { $0.version <= version }
        var effects: [AgentEffect] = []
        for item in ready {
            guard let machine = machines[item.task] else { continue }
            var event = item.event
            if event == .networkAttached,
                let reason = failures[machine.containerID] ?? portFailure(of: item.task, in: ports)
            {
                event = .failed(.attachNetwork, reason, failures[machine.containerID] == nil ? .portInUse : nil)
            }
            if event == .withdrawn {
                effects.append(.awaitWithdrawal(task: item.task))
                continue
            }
            effects += step(item.task, at: time) { $0.receive(event, at: time) }
        }
        return effects
    }

    /// After every event: forget what is gone, tell the manager what changed, and bring the network along.
    private mutating func settle() -> [AgentEffect] {
        var effects: [AgentEffect] = external.takeChanges().map { .probe($0) }
        var changed: [ObjectID: TaskStatus] = [:]
        touched.formUnion(sidecars.partners(ofRoutersAmong: touched, in: self))
        for id in touched {
            guard let machine = machines[id] else { continue }
            if !machine.needsNetwork { localAddresses[machine.containerID] = nil }
            if machine.isGone {
                counts.removed(tasks[id])
                sidecars.remove(id, from: tasks)
                (machines[id], tasks[id], reported[id]) = (nil, nil, nil)
                taskIDsByContainer[machine.containerID] = nil
                // It was listed again during its removal: the next assignment must adopt it, changed or not.
                if unlisted.remove(id) == nil { reconciled = nil }
            } else if reported[id] != machine.status {
                counts.statusChanged(of: tasks[id], from: reported[id]?.state, to: machine.status.state)
                (changed[id], reported[id]) = (machine.status, machine.status)
            }
            let entry = indexEntry(of: id)
            if index.update(id, to: entry) { isNetworkStale = true }
            if policies.update(id, to: policyTask(of: id, entry)) { isNetworkStale = true }
            for purpose in ProbePurpose.allCases {
                let change: ProbeChange? = probes.update(purpose.probeID(of: id), to: probe(of: id, for: purpose))
                if let change { effects.append(.probe(change)) }
            }
            let fence: StorageFence? = machine.needsLease ? machine.fence : nil
            let isLeased: Bool = fence?.terms.needsLease == true
            leases[id] = isLeased ? fence?.terms.lease : machine.needsLease ? tasks[id].flatMap(lease(of:)) : nil
            endedLeases[id] = isLeased || fence?.number == 1 ? nil : fence?.number
            let namespaces: String = facts.namespaceDirectory
            if let change = portWatches.update(id, machines[id], tasks[id], namespaces) { effects.append(change) }
        }
        touched = []
        if assignment != nil, found?.isEmpty == true {
            if hasUncheckedAddresses { localAddresses = localAddresses.filter { taskIDsByContainer[$0.key] != nil } }
            hasUncheckedAddresses = false
            givenAddresses = givenAddresses.filter { id, _ in
                machines[id]?.needsNetwork == true || attachments[id] != nil
            }
        }
        for id in attached.sorted() {
            guard let task = attachments[id], task.status.state < .running, reported[id] == nil else {
                continue
            }
            var status = task.status
            (status.state, status.message) = (.running, "started")
            status.containerStatus = ContainerStatus(
                containerID: task.attachedContainerID ?? "", pid: 0, exitCode: 0)
            changed[id] = status
            reported[id] = status
        }
        if !changed.isEmpty { effects.append(.report(changed)) }
        guard let assignment, found != nil else { return effects }
        let mustApply = waiting.contains { $0.version > networkVersion }
        guard isNetworkStale || mustApply else { return effects }
        isNetworkStale = false
        serviceIndex.update(to: serviceIndexInput)
        var networking = desiredNetworking(serviceIndex)
        networking.policy = policies.policy(for: assignment)
        networking.setPublicLinks(of: assignment.networks)
        let view = nameSpaceView(serviceIndex)
        if mustApply || networking != lastNetworking || view != lastView {
            networkVersion += 1
            (lastNetworking, lastView) = (networking, view)
            effects.append(.applyNetworking(networking, view, version: networkVersion))
        }
        return effects
    }
}
