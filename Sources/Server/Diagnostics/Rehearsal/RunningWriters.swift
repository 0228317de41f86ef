import Dispatching
import Store
import SwarmModel

/// Where the running tasks write in one state of the store. It reads each task's mounts once.
struct RunningWriters {
    struct Writer {
        let task: SwarmTask
        /// With its templates filled in.
        let storage: WritableStorage
        /// As the task's spec has it.
        let source: String?
    }

    private struct Indexes {
        var exclusive: StorageIndex<Writer> = StorageIndex()
        var shared: StorageIndex<Writer> = StorageIndex()
    }

    /// The pairs among many writers all say the same, and their number would grow with the square.
    private static let maximumRivals: Int = 8

    let store: ObjectStore
    private let byNode: Memo<ObjectID?, Indexes> = Memo()
    private let byService: Memo<ObjectID, StorageIndex<Writer>> = Memo()
    private let sources: Memo<ObjectID, [String: Bool]> = Memo()

    init(_ store: ObjectStore) { self.store = store }

    /// The first running tasks that write to what `task` has as `storage`, both with and without exclusive access.
    func writers(of storage: WritableStorage, beside task: SwarmTask) -> [Writer] {
        let node: ObjectID? = isOnAllNodes(storage) ? nil : task.nodeID ?? ""
        let all: Indexes = byNode.value(for: node) {
            var indexes: Indexes = Indexes()
            for other in node.map(store.tasks(onNode:)) ?? store.tasks.sorted where isRunning(other) {
                for writer in writers(of: other) {
                    if isExclusive(writer) == true {
                        indexes.exclusive.insert(writer, at: writer.storage)
                    } else {
                        indexes.shared.insert(writer, at: writer.storage)
                    }
                }
            }
            return indexes
        }
        return [all.exclusive, all.shared].flatMap { $0.values(overlapping: storage).prefix(Self.maximumRivals) }
            .sorted { $0.task.id < $1.task.id }
    }

    /// Whether running tasks of the two services write to this storage together.
    func share(_ storage: WritableStorage, _ first: ObjectID, _ second: ObjectID) -> Bool {
        writers(ofService: first).values(overlapping: storage).contains { own in
            writers(ofService: second).values(overlapping: own.storage).contains { other in
                other.task.id != own.task.id && isRunning(other.task)
                    && (other.task.nodeID == own.task.nodeID || isOnAllNodes(own.storage))
            }
        }
    }

    /// By the spec of the writer's service. Nil if that is gone, or does not have the storage.
    func isExclusive(_ writer: Writer) -> Bool? {
        let id: ObjectID = writer.task.serviceID ?? ""
        let all: [String: Bool] = sources.value(for: id) {
            let storage: [WritableStorage] = store.services[id]?.spec.writableStorage ?? []
            return Dictionary(storage.map { ($0.source, $0.access != .shared) }) { $0 || $1 }
        }
        return writer.source.flatMap { all[$0] }
    }

    func writers(of task: SwarmTask) -> [Writer] {
        guard let container = task.spec.containerSpec, container.mounts?.isEmpty == false else { return [] }
        let template: TaskTemplate = TaskTemplate(task, hostname: store.nodes[task.nodeID ?? ""]?.displayName ?? "")
        let written: [String: String] = Dictionary(task.writableStorage.map { ($0.target, $0.source) }) { own, _ in own
        }
        return (((try? template.expand(container)) ?? container).mounts ?? []).compactMap(WritableStorage.init).map {
            Writer(task: task, storage: $0, source: written[$0.target])
        }
    }

    private func writers(ofService id: ObjectID) -> StorageIndex<Writer> {
        byService.value(for: id) {
            var index: StorageIndex<Writer> = StorageIndex()
            for task in store.tasks(ofService: id) where task.status.state == .running {
                for writer in writers(of: task) { index.insert(writer, at: writer.storage) }
            }
            return index
        }
    }

    private func isRunning(_ task: SwarmTask) -> Bool {
        task.status.state == .running && store.nodes[task.nodeID ?? ""]?.isDown == false
    }

    private func isOnAllNodes(_ storage: WritableStorage) -> Bool {
        !storage.isLocal || store.volumes[storage.source]?.isShared == true
    }
}
