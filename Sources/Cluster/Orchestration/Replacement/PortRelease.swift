import Admission
import Store
import SwarmCore
import SwarmModel

/// Decides which ports an update no longer requires of a new task, because the service is served without them.
///
/// A task whose `requiredPorts` leave a port out is excused from it: it has replaced a standby, or was released here.
/// Only after one such task may the others of its version leave that port closed too.
struct PortRelease {
    /// How long an update waits for a closed port that may be an independent sidecar's.
    static let sidecarPortTime: Duration = .seconds(60)

    private let store: ObjectStore
    private let limit: Duration?
    /// The live tasks of the new version that lack a required port.
    private(set) var waiting: [SwarmTask] = []
    private var excused: Set<TaskPort> = []
    /// By tasks of any version, and by those of the new one.
    private var served: (all: Set<TaskPort>, new: Set<TaskPort>) = ([], [])
    /// What the tasks served that this update has stopped.
    private var givenUp: Set<TaskPort> = []
    /// The ports that worked, and must work again.
    private var needed: Set<TaskPort> = []
    private var hasUnseenTask: Bool = false

    init(of service: Service, in store: ObjectStore, isNew: (SwarmTask) -> Bool) {
        (self.store, limit) = (store, service.spec.options.updateDeadline.map { $0 / 2 })
        let start: Timestamp = service.updateStatus?.startedAt ?? .zero
        var (new, required): ([SwarmTask], Set<TaskPort>) = ([], [])
        store.forEachTask(ofService: service.id) { task in
            guard !task.isStopped || task.status.timestamp >= start else { return }
            let ports: [TaskPort] = RequiredPorts.served(by: task)
            if task.isServing {
                served.all.formUnion(ports)
                if task.status.listeners == nil { hasUnseenTask = true }
            }
            if task.isLive, isNew(task) {
                new.append(task)
            } else if !task.isCurrent {
                givenUp.formUnion(ports)
            }
        }
        for task in new {
            if task.isServing { served.new.formUnion(RequiredPorts.served(by: task)) }
            guard let own = task.requiredPorts else { continue }
            required.formUnion(own)
            excused.formUnion(task.checkedPorts.filter { !own.contains($0) })
            if task.lacksRequiredPorts { waiting.append(task) }
        }
        waiting.sort { $0.id < $1.id }
        guard let task = new.max(by: { $0.id < $1.id }) else { return }
        // Any port may be that of a sidecar that fails or stops by itself. While none is open, the task is suspected.
        let sidecars: [Service] = store.sidecars(of: service)
        if sidecars.contains(where: { $0.spec.isStoppedSidecar || $0.spec.options.sidecarIndependent }),
            sidecars.allSatisfy(\.spec.isStoppedSidecar) || !RequiredPorts.served(by: task).isEmpty
        {
            return
        }
        let worked: Set<TaskPort> = required.union(served.all).union(givenUp)
        needed = Set(RequiredPorts.withoutDebuggers(task.checkedPorts.filter(worked.contains), of: task))
    }

    /// A port that was left to the standbys, and that none of them has taken over.
    var lostPort: TaskPort? {
        hasUnseenTask ? nil : needed.intersection(excused).intersection(givenUp).subtracting(served.all).min()
    }

    /// When the task need no longer listen on a port that it lacks. Nil if it must.
    func time(of port: Listeners.Port, in task: SwarmTask) -> Timestamp? {
        func after(_ time: Duration) -> Timestamp {
            (task.runningSince ?? task.status.timestamp) + min(time, limit ?? time)
        }
        let ways: Set<WayIn> = WayIn.served(on: port.port, by: task)
        let old: SwarmTask? = store.tasks[task.replacement?.predecessor ?? ""]
        if !ways.isEmpty, ways.isSuperset(of: old.map { WayIn.served(on: port.port, by: $0) } ?? []) { return .zero }
        let isExcused: Bool = excused.contains(port.port)
        if isExcused, served.new.contains(port.port) { return after(Listeners.gracePeriod) }
        // A socket at the wrong address is a mistake, and neither a standby nor a port that was dropped.
        guard port.state == .closed else { return nil }
        guard needed.contains(port.port) else { return after(isExcused ? Listeners.gracePeriod : Self.sidecarPortTime) }
        // With start-first, no standby can take over until the active task stops. The update risks only one of those.
        let mayHandOver: Bool = isExcused && task.isReplacing && !givenUp.contains(port.port)
        return mayHandOver ? after(Listeners.gracePeriod) : nil
    }
}

extension Workspace {
    /// Takes the ports that are no longer required out of the new tasks, where their nodes and the update read them.
    mutating func releasePorts(of service: Service) {
        guard service.updateStatus?.isInProgress == true,
            awakeSlots(of: service).tasks.contains(where: {
                $0.isLive && $0.lacksRequiredPorts && $0.lackedListener == nil
            })
        else { return }
        let release: PortRelease = PortRelease(of: service, in: store) { isCurrentVersion($0, of: service) }
        for var task in release.waiting {
            let before: [TaskPort] = task.requiredPorts ?? []
            for port in task.status.listeners?.missing ?? [] where before.contains(port.port) {
                guard let time = release.time(of: port, in: task) else { continue }
                if time > now { revisit(at: time) } else { task.requiredPorts?.removeAll { $0 == port.port } }
            }
            guard task.requiredPorts != before else { continue }
            guard draft.accepts(.task, task.id) else { return revisit(at: now) }
            draft.put(.task(task))
        }
    }

    /// What keeps an update from ending although all of its tasks run.
    func lostPort(of service: Service) -> TaskPort? {
        guard service.updateStatus?.isRollback != true, service.spec.options.updateRequireListening,
            service.rolloutConfig.action != "continue",
            store.containsTask(ofService: service.id, where: { $0.isLive && $0.requiredPorts != nil })
        else { return nil }
        return PortRelease(of: service, in: store) { isCurrentVersion($0, of: service) }.lostPort
    }
}
