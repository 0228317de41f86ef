import Admission
import HashTreeCollections
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// What every orchestration step works on: the draft, the time, and the earliest time at which to look again.
struct Workspace<Generator: RandomNumberGenerator> {
    var draft: StoreDraft
    let now: Timestamp
    var generator: Generator
    private(set) var revisitAt: Timestamp?
    /// Tasks for which their nodes no longer offer enough.
    private(set) var unfit: Set<ObjectID> = []
    /// The slots that were asked for last.
    private var known: (service: ObjectID, changes: Int, slots: AwakeSlots)?
    /// The keys that were sorted last. Most changes of the draft leave them as they are.
    private var slotOrder: [SlotKey] = []
    /// Empty outside a plan, so that all slots are awake.
    var memory = SlotMemory()
    /// The current service's endpoint and its task copy, which takes long to compute for thousands of ports.
    private var endpoint = (spec: EndpointSpec(), taskCopy: EndpointSpec())
    /// The current service waits for an address or for storage, which another service may free.
    var awaitsOtherService = false
    /// Of the current service.
    private(set) var volumeNodes = VolumeNodes()
    /// Made when the first service needs it, so that all moves of a plan count against the same resources.
    var rebalancer: Rebalancer?
    /// The same for the moves of volumes.
    var moveTargets: MoveTargets?
    /// The tasks that should leave their node, and run on until their data moves.
    var tasksAwaitingMove: Set<ObjectID> = []
    /// The primaries that this plan would stop if another task had the role.
    var tasksHandingOver: Set<ObjectID> = []
    /// The services whose tasks this plan has looked at.
    var plannedServices: Set<ObjectID> = []
    var budget = DisruptionBudget()
    /// By task.
    var heldStops: [ObjectID: HeldStop] = [:]

    init(draft: StoreDraft, now: Timestamp, generator: Generator) {
        (self.draft, self.now, self.generator) = (draft, now, generator)
    }

    var store: ObjectStore { draft.store }

    mutating func revisit(at time: Timestamp) { revisitAt = revisitAt.map { min($0, time) } ?? time }

    /// - Returns: the earliest time that the work asked to be done again at.
    mutating func collectingRevisit(_ work: (inout Self) -> Void) -> Timestamp? {
        let before = revisitAt
        revisitAt = nil
        work(&self)
        let own = revisitAt
        if let before { revisit(at: before) }
        return own
    }

    /// Resets the state that belongs to one service.
    mutating func begin(_ service: Service) {
        endpoint = (service.spec.endpointSpec ?? EndpointSpec(), taskEndpoint(of: service))
        awaitsOtherService = false
        let slots: ServiceSlots? = knownSlots(of: service)
        volumeNodes = VolumeNodes(of: service, slots, in: store)
    }

    func taskEndpoint(of service: Service) -> EndpointSpec {
        let spec = service.spec.endpointSpec ?? EndpointSpec()
        return spec == endpoint.spec ? endpoint.taskCopy : spec.taskCopy
    }

    /// How many of the requested slots to fill. Only services stored before the limits existed get fewer.
    func slotCount(of service: Service, requested: UInt64) -> Int {
        let limit = store.usage.slotLimit(of: service.id)
        guard requested > limit else { return Int(requested) }
        return store.tasks.count < SwarmLimit.tasks.maximum ? limit : 0
    }

    /// Makes a task of a service as its spec is now.
    @discardableResult
    mutating func createTask(
        of service: Service, in key: SlotKey, desired: TaskState, startAfter: Timestamp? = nil,
        backoff: Duration? = nil, isCanary: Bool = false
    ) -> SwarmTask {
        var task = SwarmTask(id: Identifier.random(using: &generator))
        task.createdAt = now
        task.updatedAt = now
        task.spec = service.spec.taskTemplate
        task.serviceID = service.id
        switch key {
        case .number(let number): task.slot = number
        case .node(let id): task.nodeID = id
        case .partner(let id): task.partnerID = id
        }
        task.status = TaskStatus(timestamp: now, state: .new, message: "created")
        // Not even start-first starts a task beside the service that this one replaces.
        let waits = desired > .ready && !isCanary && VolumeWriters(store).oldService(awaitedBy: service) != nil
        task.desiredState = waits ? .ready : min(desired, .complete)
        task.isCanary = isCanary ? true : nil
        task.volumeNode = isCanary ? nil : volumeNodes[key]
        let shared = service.spec.writableStorage.filter { $0.access == .shared || service.spec.startsFirst }
        task.sharedPaths = shared.isEmpty ? nil : shared.map(\.target)
        task.startAfter = startAfter
        task.restartBackoff = backoff?.wholeNanoseconds
        task.jobIteration = service.jobStatus?.jobIteration
        task.specVersion = service.specVersion
        task.serviceName = service.spec.name
        task.serviceLabels = service.spec.labels
        task.edgePorts = RouteLabels.ports(of: service.spec)
        task.quarantine = service.quarantine?.inherited
        task.sidecars = store.sidecarNeeds(of: service)
        if let partner = task.partnerID.flatMap({ store.tasks[$0] }) {
            (task.slot, task.nodeID, task.quarantine) = (partner.slot, partner.nodeID, partner.quarantine?.inherited)
            task.partnerRoom = partner.sidecars?.first { $0.serviceID == service.id }?.room
        }
        task.endpoint = Endpoint(spec: taskEndpoint(of: service))
        task.registryAuth = LoginScope.login(service.registryAuth, for: service.spec)
        task.isIngressLast = service.isIngressLast && task.canHaveIngressLast ? true : nil
        task.secretGeneration = service.secretGeneration
        task.imageRule = service.imageRule
        task.imposedRules = service.imposedRules
        (task.volumeRule, task.isRestricted) = (service.volumeRule, service.isRestricted)
        if service.spec.taskTemplate.logDriver == nil {
            task.defaultLogDriver = store.cluster?.spec.taskDefaults?.logDriver
        }
        draft.put(.task(task))
        if task.volumeNode != nil { takeCopies(along: task, of: service) }
        return task
    }

    /// Lets a prepared task run, or a job's task run to its end.
    mutating func start(_ known: SwarmTask, toCompletion: Bool) {
        var task = draft.store.tasks[known.id] ?? known
        task.desiredState = max(task.desiredState, toCompletion ? .complete : .running)
        draft.put(.task(task))
    }

    /// What is known of a service's slots, as the draft has them.
    mutating func knownSlots(of service: Service) -> ServiceSlots? {
        let store: ObjectStore = store
        memory.catchUp(with: store)
        memory.open(store.services[service.id] ?? service, in: store)
        return memory[service.id]
    }

    /// Made anew only when the draft has changed since the last time.
    mutating func awakeSlots(of service: Service) -> AwakeSlots {
        if let known, known.service == service.id, known.changes == draft.changes { return known.slots }
        let all: ServiceSlots? = knownSlots(of: service)
        let awake = AwakeSlots(all?.awake ?? [], of: all, in: store)
        memory.tasksRead += awake.tasks.count
        known = (service.id, draft.changes, awake)
        return awake
    }

    mutating func forgetAwakeSlots() { known = nil }

    /// Wakes the resting slots that `choose` names, or all. Returns whether there were any.
    @discardableResult mutating func wakeSlots(
        of service: Service, _ choose: (ServiceSlots) -> [SlotKey] = { Array($0.resting.keys) }
    ) -> Bool {
        let keys: [SlotKey] = knownSlots(of: service).map(choose) ?? []
        for key in keys { memory[service.id]?.wake(key) }
        if !keys.isEmpty { known = nil }
        return !keys.isEmpty
    }

    /// A service's tasks by place, without the slots that are at rest.
    mutating func slots(of service: Service) -> [SlotKey: Slot] { awakeSlots(of: service).slots }

    /// The same in the order of their keys.
    mutating func sortedSlots(of service: Service) -> [Slot] {
        let all: [SlotKey: Slot] = slots(of: service)
        if slotOrder.count == all.count {
            let sorted: [Slot] = slotOrder.compactMap { all[$0] }
            if sorted.count == all.count { return sorted }
        }
        slotOrder = all.keys.sorted()
        return slotOrder.compactMap { all[$0] }
    }

    /// The canary tasks that are meant to run, oldest first. ``slots(of:)`` leaves them out.
    mutating func canaries(of service: Service) -> [SwarmTask] { awakeSlots(of: service).canaries }

    /// Whether a task's node is gone, has been silent for too long or is draining, so that the task must go.
    func mustLeaveNode(_ task: SwarmTask) -> Bool {
        guard let id = task.nodeID, task.partnerID == nil else { return false }
        return store.nodes[id].map { $0.hasLost(task) || $0.spec.availability == "drain" && !store.staysInDrain(task) }
            ?? true
    }

    /// Whether the place of a slot takes new tasks: a global service's only while its node is up and active.
    func isOpen(_ key: SlotKey) -> Bool {
        if case .partner(let id) = key {
            return store.nodes[store.tasks[id]?.nodeID ?? ""].map { $0.status.state != "down" } ?? false
        }
        guard case .node(let id) = key else { return true }
        return store.nodes[id].map { $0.mayKeepTasks && $0.spec.availability == "active" } ?? false
    }

    /// Looks at what nodes offer once after they change: reservations are kept, what was lost goes, newest first.
    mutating func findWhatNoLongerFits() {
        for node in store.nodesToCheck {
            let offer = node.description.resources
            // Of a node that has not yet described itself nothing is known.
            guard node.spec.availability == "active", var nanoCPUs = offer.nanoCPUs else { continue }
            var memory = offer.memoryBytes ?? 0
            var generic = GenericPool(of: node.description)
            var tasks: [SwarmTask] = []
            store.forEachTask(onNode: node.id) { task in
                if task.isWaitingStandby, task.devices != nil, !generic.holds(task.genericResources ?? []) {
                    unfit.insert(task.id)
                }
                guard task.isCurrent, !task.isStopped, task.status.state >= .assigned, !task.isStandby,
                    task.partnerID == nil, task.bookedResources != nil || task.devices != nil
                else { return }
                tasks.append(task)
            }
            for task in tasks.sorted(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) {
                let reserved = task.bookedResources ?? Resources()
                guard nanoCPUs >= reserved.nanoCPUs ?? 0, memory >= reserved.memoryBytes ?? 0,
                    generic.holds(task.genericResources ?? []), generic.holds(reserved.genericCounts)
                else {
                    unfit.insert(task.id)
                    continue
                }
                nanoCPUs -= reserved.nanoCPUs ?? 0
                memory -= reserved.memoryBytes ?? 0
                _ = task.takeGenericResources(from: &generic)
            }
        }
        for task in unfit.compactMap({ store.tasks[$0] }) {
            memory.wakeSlot(of: task)
            known = nil
            if let service = task.serviceID { draft.unsettle(service) }
        }
    }

    /// Whether a task no longer fits the node it was given, although nothing about the service changed.
    ///
    /// What new constraints of the service ask for is done by its update, slot by slot. A task that could stay in spite
    /// of them must go once its node changes and will no longer do.
    func violatesPlacement(_ task: SwarmTask, _ service: Service) -> Bool {
        guard task.partnerID == nil, let node = store.nodes[task.nodeID ?? ""], node.spec.availability == "active"
        else {
            return false
        }
        let template = service.spec.taskTemplate
        guard !node.satisfies(template.placement) else { return false }
        if task.spec.placement.meansSame(as: template.placement) { return true }
        let isUpdating = ["updating", "rollback_started"].contains(service.updateStatus?.state)
        return !isUpdating && node.version.index > service.version.index
            && task.differsOnlyInPlacement(from: template)
    }
}
