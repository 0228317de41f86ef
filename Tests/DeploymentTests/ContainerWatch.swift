import Ports
import Store
import SwarmCore
import SwarmModel

@testable import Simulation

/// Notes outages and second writers from the simulator's containers, without the rehearsal's code.
struct ContainerWatch {
    private typealias Running = (node: Int, container: SimulatedNode.Container)

    private struct Sharing: Hashable {
        let services: Set<String>
        let source: String
        let isOneSlot: Bool
    }

    /// What happened to the tasks, to be read when a seed fails.
    private(set) var lines: [String] = []
    /// By node and name, the mount with which each volume was created. A volume keeps those settings.
    private(set) var volumes: [Int: [String: Mount]] = [:]
    private var store: ObjectStore = ObjectStore()
    /// Also of removed services, whose containers may still run.
    private var specs: [ObjectID: ServiceSpec] = [:]
    private var specsAtStart: [String: ServiceSpec] = [:]
    /// The services whose update was still without a node when its deadline passed.
    private var overdue: Set<String> = []
    private var unplacedAtStart: Set<ObjectID> = []
    private var running: Set<String> = []
    private var serving: Set<String> = []
    private var servedAtStart: Set<String> = []
    private var interrupted: Set<String> = []
    private var sharing: Set<Sharing> = []
    private var sharedAtStart: Set<Sharing> = []
    private var conflicts: Set<Sharing> = []

    var outages: Set<String> { interrupted.filter { store.services.named($0) != nil } }
    var secondWriters: Set<String> { Set(conflicts.flatMap(\.services)) }
    var pending: Set<String> { unplaced.union(overdue) }

    /// The services that the change has left alone, with the same pending tasks as before.
    var pendingAnyway: Set<String> {
        let new: [SwarmTask] = unplacedTasks.filter { !unplacedAtStart.contains($0.id) }
        return unplaced.subtracting(new.compactMap(\.serviceName))
            .filter { store.services.named($0)?.spec == specsAtStart[$0] }
    }

    private var unplaced: Set<String> { Set(unplacedTasks.compactMap { specs[$0.serviceID ?? ""]?.name }) }
    private var unplacedTasks: [SwarmTask] {
        store.tasks.sorted.filter { $0.desiredState <= .complete && $0.status.state < .assigned }
    }

    /// What follows is the change.
    mutating func start() {
        (servedAtStart, interrupted, sharedAtStart, conflicts) = (serving, [], sharing, [])
        specsAtStart = Dictionary(uniqueKeysWithValues: store.services.sorted.map { ($0.spec.name, $0.spec) })
        (overdue, unplacedAtStart) = ([], Set(unplacedTasks.map(\.id)))
        lines.append("the change begins")
    }

    mutating func noteDeadlines() {
        overdue.formUnion(unplaced.filter { store.services.named($0)?.updateStatus?.state == "updating" })
        lines.append("the deadlines pass")
    }

    /// Must follow every step. Returns the containers that have started.
    mutating func observe(_ world: World) -> [(node: Int, container: SimulatedNode.Container)] {
        var ids: Set<String> = []
        // By index, because copying a whole node is expensive.
        for node in world.nodes.indices {
            for (id, container) in world.nodes[node].containers where container.info.state == .running {
                ids.insert(id)
            }
        }
        guard ids != running || world.checker.truth.index != store.index else { return [] }
        let all: [Running] = ids.sorted().flatMap { id in
            world.nodes.indices.compactMap { node in world.nodes[node].containers[id].map { (node, $0) } }
        }
        let started: [Running] = all.filter { !running.contains($0.container.info.id) }
        let before: ObjectStore = store
        let waiting: Set<String> = unplaced
        (running, store) = (ids, world.checker.truth)
        let time: String = "\(world.now / 1_000_000) ms  "
        for service in store.services.sorted {
            specs[service.id] = service.spec
            lines += FeatureWorkload.changes(of: service, before, store).map { time + $0 }
            // An update that its own tasks block has a short deadline, which can pass before the swarm is quiet.
            if service.updateStatus?.reason == .missedDeadline, waiting.contains(service.spec.name),
                before.services[service.id]?.updateStatus?.state == "updating"
            {
                overdue.insert(service.spec.name)
            }
        }
        for (node, container) in started {
            for mount in container.info.request?.spec.mounts ?? [] where mount.type == "volume" {
                guard let name = mount.source, volumes[node]?[name] == nil else { continue }
                volumes[node, default: [:]][name] = mount
            }
        }
        serving = Set(all.compactMap { servedService(of: $0.container) })
        for name in servedAtStart.subtracting(serving).sorted() where interrupted.insert(name).inserted {
            lines.append(time + "\(name) has no serving task")
        }
        sharing = []
        for one in all {
            for other in all where other.container.task != one.container.task {
                for (found, isExclusive) in sharedStorage(one, other) {
                    sharing.insert(found)
                    guard isExclusive, !sharedAtStart.contains(found), conflicts.insert(found).inserted else {
                        continue
                    }
                    lines.append(time + "\(found.services.sorted()) write to \(found.source)")
                }
            }
        }
        return started
    }

    /// A container serves from the report that it is ready until it ends or the leader withdraws it.
    private func servedService(of container: SimulatedNode.Container) -> String? {
        guard let task = store.tasks[container.task], let spec = store.services[task.serviceID ?? ""]?.spec,
            !spec.isJob, task.status.state == .running, task.desiredState == .running, task.status.isNotReady != true
        else { return nil }
        return spec.name
    }

    /// Where both write, and whether `one` has that storage to itself by its spec before or after the change.
    private func sharedStorage(_ one: Running, _ other: Running) -> [(sharing: Sharing, isExclusive: Bool)] {
        guard let task = one.container.assigned, let rival = other.container.assigned else { return [] }
        let exclusive: [WritableStorage] = [specs[task.serviceID ?? ""], specsAtStart[task.serviceName ?? ""]]
            .flatMap { $0?.writableStorage ?? [] }.filter { $0.access != .shared }
        return writtenPaths(of: one).compactMap { target, path in
            guard writtenPaths(of: other).contains(where: { $0.path.starts(with: path) || path.starts(with: $0.path) })
            else { return nil }
            let source: String? = task.spec.containerSpec?.mounts?.first { $0.target == target }?.source
            let sharing: Sharing = Sharing(
                services: Set([task, rival].compactMap(\.serviceName)), source: source ?? "",
                isOneSlot: task.displayName == rival.displayName)
            return (sharing, exclusive.contains { $0.source == source })
        }
    }

    /// Each path begins with the machine that has the data.
    private func writtenPaths(of writer: Running) -> [(target: String?, path: [String])] {
        (writer.container.info.request?.spec.mounts ?? []).compactMap { mount in
            guard let source = mount.source, !source.isEmpty, mount.readOnly != true else { return nil }
            let isRemote: Bool = mount.volumeOptions?.driverConfig?.options?["type"] == "nfs"
            let path: [Substring] = (source + "/" + (mount.volumeOptions?.subpath ?? "")).split(separator: "/")
            return (
                mount.target, [isRemote ? "server" : "node-\(writer.node)", mount.type ?? ""] + path.map(String.init)
            )
        }
    }
}
