import Dispatching
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// No exclusive volume or persisted file has two running containers that write to it.
///
/// It knows an exclusive volume by its name, so it does not share a mistake with the planner.
struct WriterCheck {
    static let exclusiveMark: String = "exclusive"

    /// The tasks of nodes that a leader has given up. Only fencing could keep them from storage on a server.
    private var unfenced: Set<ObjectID> = []
    /// The tasks whose storage fence was lifted, or whose node the user has removed.
    private var released: Set<ObjectID> = []

    mutating func noteLostNodes(in store: ObjectStore) {
        store.tasks.forEach { task in
            if let node = task.nodeID, store.nodes[node]?.cannotStop(task) != false { unfenced.insert(task.id) }
            if let fence = task.fence, fence.isLifted || store.nodes[fence.terms.holder]?.status.hasLeft != false {
                released.insert(task.id)
            }
        }
    }

    func checkStart(of new: SimulatedNode.Container, on node: Int, in world: World) throws(Violation) {
        let wanted: Set<String> = Self.holdings(of: new, on: node, world.checker.truth)
        guard !wanted.isEmpty else { return }
        for other in world.nodes where !other.hasLeft {
            for (_, old) in other.containers.sorted(by: { $0.key < $1.key }) where old.info.state == .running {
                let held: Set<String> = Self.holdings(of: old, on: other.index, world.checker.truth)
                guard old.task != new.task, let name = held.intersection(wanted).min() else { continue }
                let isFenced: Bool = old.assigned?.activeFence != nil && !released.contains(old.task)
                let isExcused: Bool = unfenced.contains(new.task) || unfenced.contains(old.task) && !isFenced
                guard other.index == node || !isExcused else { continue }
                guard !Self.mayShare(old, new, on: other) else { continue }
                throw Violation(text: "\(name) has two writers: \(old.info.name) and \(new.info.name)")
            }
        }
    }

    /// Two services that name one volume ask for sharing, as does a job whose runs may overlap, unless one forbids it.
    private static func mayShare(
        _ old: SimulatedNode.Container, _ new: SimulatedNode.Container, on node: SimulatedNode
    ) -> Bool {
        let owners: [String?] = [old, new].map { $0.assigned?.options.runOf ?? $0.assigned?.serviceName }
        guard owners[0] != owners[1] || [old, new].contains(where: { $0.assigned?.options.cronOverlap == .allow })
        else { return false }
        let known: TaskList? = node.machine?.agent.assignment?.tasks
        return ![old, new].contains { container in
            container.assigned?.options.volumeSingleWriter == true
                && known?.contains { $0.id == container.task && $0.options.volumeSingleWriter } == true
        }
    }

    private static func holdings(
        of container: SimulatedNode.Container, on node: Int, _ store: ObjectStore
    ) -> Set<String> {
        var names: Set<String> = []
        for mount in container.info.request?.spec.mounts ?? [] {
            guard let source = mount.source, source.contains(exclusiveMark), mount.readOnly != true else { continue }
            names.insert("\(source) on \(mount.volumeOptions == nil ? "node-\(node)" : "the server")")
        }
        if let task = container.assigned, task.options.persistFile != nil,
            let service = store.services[task.serviceID ?? ""], !service.spec.startsFirst
        {
            names.insert("the persisted file of \(service.id)")
        }
        return names
    }
}
