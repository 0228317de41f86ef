import Admission
import Store
import SwarmCore
import SwarmModel

/// Keeps an update from trading a server without published ports for a version that listens nowhere.
///
/// The update's first tasks get their predecessors' ports as `requiredPorts`. Any open port satisfies them, because the
/// callers may be moving to another one. Nothing tells a slow server from a worker at first, so both get some time.
struct RequiredListener {
    private let isInForce: Bool

    /// `isProven` is true if a task of the new version serves already.
    init(of service: Service, for slots: [Slot], isProven: Bool, in store: ObjectStore) {
        // A port may be a sidecar's. Where a standby listens nowhere, the new task may be one too.
        isInForce =
            !isProven && slots.contains { !Self.formerPorts(in: $0).isEmpty } && store.sidecars(of: service).isEmpty
            && !store.containsTask(ofService: service.id) {
                $0.isServing && $0.status.ownPorts?.open.isEmpty == true && $0.lackedListener == nil
            }
    }

    func ports(of new: SwarmTask, in slot: Slot) -> [TaskPort]? {
        let ports: [TaskPort] = isInForce && new.checkedPorts.isEmpty ? Self.formerPorts(in: slot) : []
        return ports.isEmpty ? nil : ports
    }

    /// After a failed update, the slot's task passes on what it was to listen on.
    private static func formerPorts(in slot: Slot) -> [TaskPort] {
        guard let old = slot.live.first ?? slot.newest else { return [] }
        let ports: [TaskPort]? = old.lackedListener == nil ? old.status.ownPorts?.open : old.requiredPorts
        return (ports ?? []).filter { !$0.isDebuggers && !$0.isEphemeral }
    }
}

extension Workspace {
    /// Takes a silent task for a worker when its time is over, unless its image declares the port or a neighbour calls
    /// it. The update then says what it waits for. Returns whether a task was released.
    mutating func releaseWorkers(among slots: [UpdatedSlot], of service: inout Service) -> Bool {
        let grace: Duration = min(Listeners.gracePeriod, (service.spec.options.updateDeadline ?? .seconds(60)) / 2)
        var (calls, problem, hasReleased): (NeighbourCalls?, String?, Bool) = (nil, nil, false)
        for slot in slots where slot.isWaiting {
            guard var task = slot.task, task.lackedListener != nil, let since = task.runningSince else { continue }
            guard since + grace <= now else {
                revisit(at: since + grace)
                continue
            }
            let neighbours: NeighbourCalls = calls ?? NeighbourCalls(store)
            calls = neighbours
            let isDeclared: Bool = task.requiredPorts?.contains { task.status.imagePorts?.contains($0) == true } == true
            // A database converts its files before it listens, and a rollback must not interrupt that.
            if !handsOverFiles(slot.slot, of: service), isDeclared || neighbours.isCalled(service) {
                problem = problem ?? RequiredPorts.problem(of: task).map { "task \(task.displayName) \($0)" }
            } else if draft.accepts(.task, task.id) {
                task.requiredPorts = nil
                draft.put(.task(task))
                hasReleased = true
            } else {
                revisit(at: now)
            }
        }
        if let problem {
            let remedy: String = "If it is no server any more, list the port in ready.ignore-ports"
            service.updateStatus?.setMessage("update is waiting: \(problem). \(remedy)", .notListening)
        } else if service.updateStatus?.reason == .notListening {
            service.updateStatus?.setMessage("update in progress")
        }
        return hasReleased
    }
}
