import Dispatching
import Execution
import SwarmCore
package import SwarmModel

/// Lets one server at a time open a database's files on this node. It needs no manager.
struct DatabaseGate: Sendable {
    private struct SlotID: Hashable {
        let service: ObjectID?
        let number: Int?
    }

    private struct Writer: Sendable {
        let task: SwarmTask
        let containerID: String
        let findings: [MountFinding]?
        let use: DatabaseUse
        /// It has a process, or has been admitted.
        var isWriting: Bool = false

        var slot: SlotID { SlotID(service: task.serviceID, number: task.slot) }
    }

    /// By task. One that has failed stays until the leader has given it a successor.
    private var writers: [ObjectID: Writer] = [:]
    /// Those of them that serve a database or have its files.
    private var withDatabase: Set<ObjectID> = []
    /// The slots that have run a task, and still have one here. They keep their files between two tasks.
    private var owners: Set<SlotID> = []
    private var hasLostWriter: Bool = false

    mutating func follow(_ machine: TaskMachine, _ task: SwarmTask, hostname: String) {
        guard task.mayKeepFiles || machine.status.mounts != nil else { return }
        guard !machine.hasEnded || machine.desired <= .running && !machine.isGone else {
            if writers.removeValue(forKey: task.id) != nil { hasLostWriter = true }
            withDatabase.remove(task.id)
            return
        }
        let findings: [MountFinding]? = machine.status.mounts
        let known: Writer? = writers[task.id].flatMap {
            $0.findings == findings && $0.task.volumeClaims == task.volumeClaims ? $0 : nil
        }
        let use: DatabaseUse = known?.use ?? DatabaseUse(task, findings: findings, hostname: hostname)
        writers[task.id] = Writer(task: task, containerID: machine.containerID, findings: findings, use: use)
        if use.hasDatabase { withDatabase.insert(task.id) } else { withDatabase.remove(task.id) }
        if machine.needsLease { admit(task.id) }
    }

    /// A slot's old task may end in the same step in which its successor arrives, so this comes after all of a step.
    mutating func forgetEndedSlots() {
        if hasLostWriter { owners.formIntersection(writers.values.map(\.slot)) }
        hasLostWriter = false
    }

    /// What the task waits for; nil if it is no second server. `containers` are the standalone ones, by name.
    func wait(of id: ObjectID, beside containers: [String: StandaloneWriter]) -> String? {
        guard let own = writers[id] else { return nil }
        func isServed(_ place: DatabasePlace) -> Bool {
            withDatabase.contains { writers[$0]?.use.serves(place) == true }
                || containers.values.contains { $0.use.serves(place) }
        }
        for (name, container) in containers.sorted(by: { $0.key < $1.key }) {
            guard let conflict = own.use.conflict(with: container.use, isServed: isServed) else { continue }
            return conflict.wait(for: "container \(name)") + ". Stop that container, or give it another volume"
        }
        // The leader may be keeping the other slot's next task back for a service with volume.single-writer.
        let yields: Bool = !owners.contains(own.slot) && !own.task.isSingleWriter
        let candidates: [ObjectID] = withDatabase.contains(id) ? Array(writers.keys) : Array(withDatabase)
        for other in candidates.sorted().compactMap({ writers[$0] }) where other.task.id != id {
            // On shared storage, the known server may be on another node, which only the leader sees.
            guard other.isWriting || yields && owners.contains(other.slot),
                let conflict = own.use.conflict(with: other.use, isServed: { $0.reach == .allNodes || isServed($0) })
            else { continue }
            let stacks: [String?] = [own, other].map { $0.task.serviceLabels?[StackLabel.namespace] }
            let rival: String =
                stacks[0] == stacks[1] ? "task \(other.task.displayName)" : "container \(other.containerID.prefix(12))"
            return conflict.wait(for: rival) + (other.slot == own.slot ? "" : ". " + DatabaseUse.remedy)
        }
        return nil
    }

    /// The task has its files from now on.
    mutating func admit(_ id: ObjectID) {
        writers[id]?.isWriting = true
        if let slot = writers[id]?.slot { owners.insert(slot) }
    }
}

extension DatabaseUse {
    /// With the names that the task's templates have on its node.
    init(_ task: SwarmTask, findings: [MountFinding]?, hostname: String) {
        let spec: ContainerSpec = task.spec.containerSpec ?? ContainerSpec()
        let expanded: ContainerSpec = (try? TaskTemplate(task, hostname: hostname).expand(spec)) ?? spec
        self.init(expanded, findings: findings, claims: task.volumeClaims ?? [])
    }
}

extension AgentMachine {
    /// The tasks that may have a process on this node, by name. After a reboot, only the stored assignment knows them.
    package var databaseUses: [(name: String, use: DatabaseUse)] {
        let stored: [SwarmTask] = (assignment?.tasks ?? TaskList()).filter { task in
            machines[task.id] == nil && task.desiredState <= .running && task.status.state >= .starting
                && !task.status.state.isTerminal
        }
        let active: [SwarmTask] = machines.filter(\.value.needsLease).keys.sorted().compactMap { tasks[$0] }
        return (active + stored).map { task in
            let findings: [MountFinding]? = (machines[task.id]?.status ?? task.status).mounts
            return ("task \(task.displayName)", DatabaseUse(task, findings: findings, hostname: facts.hostname))
        }
    }
}
