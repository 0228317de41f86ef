import Dispatching
import Execution
import Ports
import SwarmCore
import SwarmModel

/// The last defence against two writers: a task does not start while a container of its node that is being stopped, or
/// is no longer assigned, writes to the same storage or has the same reserved device. With `volume.single-writer`, any
/// other writer of a volume counts, and for a database's files, any other server.
struct StorageGate: Sendable {
    private struct Writer: Sendable {
        var containerID: String
        var storage: [WritableStorage]
        var service: ObjectID?
        var slot: Int?
        /// The container's paths whose storage the service's other slots may write to.
        var sharedPaths: Set<String> = []
        /// Whether the task is meant to run beside the previous task of its slot.
        var overlapsInSlot: Bool = false
        var devices: [String] = []

        /// What the task waits for while the other one is stopping.
        func wait(for other: Writer) -> String? {
            let container: String = "container \(other.containerID.prefix(12))"
            if let device = devices.first(where: other.devices.contains) {
                return "device \(device): \(container) has it, and is stopping"
            }
            return conflict(with: other).map { "\($0): \(container) writes to it, and is stopping" }
        }

        private func conflict(with other: Writer) -> WritableStorage? {
            let isSameService: Bool = service == other.service
            let mayShare: Bool = isSameService && (slot != other.slot || overlapsInSlot)
            let held: StorageIndex<WritableStorage> = StorageIndex(other.storage)
            return storage.first { own in
                !(mayShare && sharedPaths.contains(own.target)) && held.overlaps(own, ofSameService: isSameService)
            }
        }
    }

    /// All by task.
    private var stopping: [ObjectID: Writer] = [:]
    private var starting: [ObjectID: Writer] = [:]
    /// Those that were stopping when the task was first due. Later ones could keep it waiting for ever.
    private var blockers: [ObjectID: [ObjectID]] = [:]

    /// By task: the texts that their machines have.
    private var waits: [ObjectID: String] = [:]
    var volumes: SingleWriterGate = .init()
    private var databases = DatabaseGate()

    /// Takes note of a task whose machine has run.
    mutating func follow(_ id: ObjectID, _ machine: TaskMachine?, _ task: SwarmTask?, hostname: String) {
        guard let machine, let task else { return }
        volumes.follow(machine, task, hostname: hostname)
        databases.follow(machine, task, hostname: hostname)
        if !machine.isStopping { stopping[id] = nil }
        if !machine.awaitsStorage { forgetStart(of: id) }
        guard machine.isStopping || machine.awaitsStorage, stopping[id] == nil, starting[id] == nil,
            machine.awaitsStorage || !task.writableStorage.isEmpty || task.devices != nil,
            let spec = task.spec.containerSpec
        else { return }
        let expanded: ContainerSpec = (try? TaskTemplate(task, hostname: hostname).expand(spec)) ?? spec
        let ofSlot: [WritableStorage] = (task.volumeClaims ?? []).compactMap { claim in
            claim.path.flatMap { WritableStorage(Mount(source: claim.name, target: $0)) }
        }
        let writer = Writer(
            containerID: machine.containerID,
            storage: WritableStorage.all(in: expanded, options: task.options) + ofSlot,
            service: task.serviceID, slot: task.slot, sharedPaths: Set(task.sharedPaths ?? []),
            overlapsInSlot: task.isCanary == true || task.replacement?.order == .startFirst,
            devices: task.devices ?? [])
        if machine.isStopping { stopping[id] = writer } else { starting[id] = writer }
    }

    /// A container from before the daemon's start, which no assignment lists and which is being removed.
    mutating func addLeftover(_ info: ContainerInfo, of task: ObjectID) {
        guard info.state == .running || info.state == .paused else { return }
        let asked: [Mount] = info.request?.spec.mounts ?? []
        // Its slot's next task may get a volume whose name is in no spec.
        let unlisted: [Mount] = info.mounts.filter { mount in
            mount.type == "volume" && mount.isWritable && !asked.contains { $0.source == mount.name }
        }.map { Mount(source: $0.name, target: $0.destination) }
        let storage: [WritableStorage] = (asked + unlisted).compactMap(WritableStorage.init)
        let devices: [String] = info.request?.taskHost?.reservedDevices ?? []
        guard !storage.isEmpty || !devices.isEmpty else { return }
        stopping[task] = Writer(containerID: info.id, storage: storage, devices: devices)
    }

    /// A leftover has no machine that would show its end.
    mutating func observe(_ event: AgentEvent) {
        if case .task(let id, .removed) = event { stopping[id] = nil }
        if case .container(.exited(let id, _, _, _, _)) = event { stopping = stopping.filter { $1.containerID != id } }
    }

    /// The tasks whose wait has changed, with what they wait for. Nil lets a task start.
    mutating func decide() -> [(task: ObjectID, wait: String?)] {
        databases.forgetEndedSlots()
        return starting.sorted { $0.key < $1.key }.compactMap { id, writer in
            let remaining: [ObjectID] = (blockers[id] ?? stopping.keys.sorted()).filter {
                stopping[$0].flatMap(writer.wait) != nil
            }
            let blocked: String? =
                remaining.first.flatMap { stopping[$0] }.flatMap(writer.wait)
                ?? databases.wait(of: id, beside: volumes.standaloneWriters)
            guard let wait = blocked ?? volumes.admit(id) else {
                databases.admit(id)
                forgetStart(of: id)
                return (id, nil)
            }
            blockers[id] = remaining.isEmpty ? nil : remaining
            return waits.updateValue(wait, forKey: id) == wait ? nil : (id, wait)
        }
    }

    private mutating func forgetStart(of id: ObjectID) {
        starting[id] = nil
        blockers[id] = nil
        waits[id] = nil
    }
}
