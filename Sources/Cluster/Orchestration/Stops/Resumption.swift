import Store
import SwarmCore
import SwarmModel

/// Whether a task that was given up with its node goes on when the node is back: it does if nothing has replaced it.
enum Resumption: Equatable {
    case resumes
    case stops
    /// The node is still away, or a sidecar's partner has no answer yet.
    case undecided

    /// For a task that is about to be given up.
    static func mayFollow(_ task: SwarmTask, in store: ObjectStore) -> Bool {
        guard task.status.state == .running, task.desiredState == .running, task.isCanary != true else { return false }
        if let partner = task.partnerID { return store.tasks[partner]?.isResumable == true }
        return !task.mayHoldLease && store.nodes[task.nodeID ?? ""].map { $0.spec.availability != "drain" } == true
    }

    init(of task: SwarmTask, in slot: Slot?, of service: Service, in store: ObjectStore, isUpToDate: Bool) {
        guard let node = store.nodes[task.nodeID ?? ""], node.status.state == "ready" else {
            self = .undecided
            return
        }
        if let partner = task.partnerID.map({ store.tasks[$0] }) {
            self = partner?.isResumable == true ? .undecided : partner?.takesSidecars == true ? .resumes : .stops
            return
        }
        let isReplaced: Bool = (slot?.tasks ?? []).contains { other in
            other.id != task.id
                && (other.isCurrent && other.status.state >= .assigned
                    || other.createdAt > task.createdAt && other.runningSince != nil)
        }
        let hasData: Bool = (task.volumeClaims ?? []).allSatisfy { claim in
            store.volumes[claim.name]?.copy == claim.copy && store.volumes[claim.name]?.node == node.id
                && store.volumes.activeOperation(on: claim.name)?.excludesTasks != true
        }
        let isWanted: Bool = service.spec.isGlobal || slot?.current.isEmpty == false
        let suits: Bool = node.mayKeepTasks && node.satisfies(service.spec.taskTemplate.placement)
        self = isWanted && suits && isUpToDate && hasData && !isReplaced ? .resumes : .stops
    }
}

extension Workspace {
    /// Decides about the given-up tasks of nodes that are back. Those nodes keep them running until then.
    mutating func resumeTasks(of service: Service) {
        let given: [SwarmTask] = awakeSlots(of: service).tasks.filter { $0.isResumable == true }
        guard !given.isEmpty else { return }
        var all: [SlotKey: Slot] = slots(of: service)
        for var task in given.sorted(by: { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }) {
            let key = SlotKey(task, isGlobal: service.spec.isGlobal)
            let isAlive: Bool = task.desiredState == .shutdown && !task.isStopped
            let decision: Resumption =
                !isAlive
                ? .stops
                : Resumption(
                    of: task, in: all[key], of: service, in: store, isUpToDate: isCurrentVersion(task, of: service))
            guard decision != .undecided else { continue }
            guard !draft.isFull else { return revisit(at: now) }
            task.isResumable = nil
            if decision == .resumes {
                for successor in all[key]?.current ?? [] { requestStop(successor, for: .superseded, removing: true) }
                task.desiredState = .running
                task.isAbandoned = nil
                all[key]?.tasks = [task]
            }
            draft.put(.task(task))
        }
    }
}
