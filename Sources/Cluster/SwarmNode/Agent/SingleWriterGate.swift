import Dispatching
import Execution
import SwarmCore
import SwarmModel

/// `volume.single-writer` on one node. It needs no manager, and also knows the containers that are no tasks.
struct SingleWriterGate: Sendable {
    private struct Writer: Sendable {
        let containerID: String
        let volumes: Set<String>
        var service: String?
        var isSingle: Bool = false
        /// It has a process, or has been admitted.
        var isWriting: Bool = false
    }

    /// By the container's name.
    var standaloneWriters: [String: StandaloneWriter] = [:]
    /// By task. One that has failed stays until the leader has given it a successor.
    private var writers: [ObjectID: Writer] = [:]

    mutating func follow(_ machine: TaskMachine, _ task: SwarmTask, hostname: String) {
        guard task.spec.containerSpec?.mounts?.isEmpty == false else { return }
        guard !machine.hasEnded || machine.desired <= .running && !machine.isGone else { return writers[task.id] = nil }
        var writer: Writer =
            writers[task.id] ?? Writer(containerID: machine.containerID, volumes: Set(Self.volumes(of: task, hostname)))
        writer.service = task.serviceName
        writer.isSingle = task.isSingleWriter
        writer.isWriting = machine.needsLease
        writers[task.id] = writer
    }

    /// Returns what the task waits for. If that is nothing, the task has its volumes from now on.
    mutating func admit(_ id: ObjectID) -> String? {
        guard let own = writers[id] else { return nil }
        // A service has its volume also between two tasks, or a waiting writer would keep it down.
        let excluding: [Writer] = writers.filter { $0 != id && (own.isSingle ? $1.isWriting : $1.isSingle) }
            .map(\.value)
        for volume in own.volumes.sorted() {
            let rivals: [String] = excluding.filter { $0.volumes.contains(volume) }.map(\.containerID)
            let others: [String] =
                own.isSingle ? standaloneWriters.filter { $1.volumes.contains(volume) }.map(\.key) : []
            guard let rival = others.min() ?? rivals.min().map({ String($0.prefix(12)) }) else { continue }
            return "volume \(volume): container \(rival) has it, and volume.single-writer allows no second writer"
        }
        writers[id]?.isWriting = true
        return nil
    }

    /// The service that has the volume to itself. After a reboot, only the stored assignment knows its task.
    func owner(of volume: String, assigned: TaskList, hostname: String) -> String? {
        let owners: [String] = writers.values.filter { $0.isSingle && $0.volumes.contains(volume) }
            .compactMap(\.service)
        return owners.min()
            ?? assigned.first { task in
                task.isSingleWriter && task.desiredState <= .running
                    && Self.volumes(of: task, hostname).contains(volume)
            }?.serviceName
    }

    private static func volumes(of task: SwarmTask, _ hostname: String) -> [String] {
        guard let spec = task.spec.containerSpec else { return [] }
        let expanded: ContainerSpec = (try? TaskTemplate(task, hostname: hostname).expand(spec)) ?? spec
        return (expanded.mounts ?? []).compactMap(WritableStorage.init).filter { $0.kind == .volume }.map(\.source)
    }
}
