import Ports
import Store
import SwarmCore
import SwarmModel

/// A task of the ``HomeWorkload`` starts with every acknowledged write of its data, or it does not start.
///
/// It knows whose data a mount holds by the kind of the service, so it shares no mistake with the volumes' records.
struct HomeCheck {
    /// One history of the data. A second one begins when a task may start without the first.
    private struct Branch {
        var writes: [Int]
        var tasks: Set<ObjectID> = []
        /// The index of the first agreed state that shows that it has data.
        var heardAt: UInt64?
        /// The time at which a task has last started on it.
        var startedAt: Int64 = 0
        var isGivenUp: Bool = false
        /// It began beside another one, before a leader knew of data in either. The leader may keep either.
        var isContested: Bool = false
    }

    /// Whose data it is.
    private struct Owner: Hashable {
        let kind: HomeKind
        let path: String
        /// It is set for data that ends with its service.
        var service: ObjectID?
        var slot: Int?
        var node: ObjectID?
    }

    /// What the leader knew when it let a task start.
    private struct Release {
        let index: UInt64
        /// The tasks that were meant to run beside it, or belonged to another service.
        let beside: Set<ObjectID>
    }

    private var branches: [Owner: [Branch]] = [:]
    /// The branch of each task's mount, by the task and the path.
    private var mounts: [ObjectID: [String: (owner: Owner, branch: Int)]] = [:]
    private var releases: [ObjectID: Release] = [:]
    /// The tasks whose nodes have been silent.
    private var unheard: Set<ObjectID> = []
    /// The last time at which each node was silent.
    private var silentAt: [ObjectID: Int64] = [:]
    /// The slots that each service has, or has had before it was scaled to 0.
    private var slots: [ObjectID: Set<Int>] = [:]
    private var scaledToZero: Set<ObjectID> = []
    /// The kinds of which a task has found an earlier one's writes.
    private(set) var checkedKinds: Set<HomeKind> = []

    // MARK: What the leader knows

    mutating func observe(_ store: ObjectStore, at now: Int64) throws(Violation) {
        noteSilence(in: store, at: now)
        for service in store.services.sorted where HomeWorkload.owns(service) {
            let tasks: [SwarmTask] = store.tasks(ofService: service.id)
            for task in tasks {
                for (path, place) in mounts[task.id] ?? [:] where branches[place.owner]?[place.branch].heardAt == nil {
                    if Self.showsData(task, at: path) { branches[place.owner]?[place.branch].heardAt = store.index }
                }
            }
            try followSlots(of: service, among: tasks)
        }
    }

    mutating func notePlan(from before: ObjectStore, to after: ObjectStore, at now: Int64) {
        noteSilence(in: before, at: now)
        func mayStart(_ task: SwarmTask?) -> Bool {
            task?.status.state ?? .new >= .assigned && task?.desiredState == .running && task?.volumeWait == nil
        }
        let tasks: [SwarmTask] = after.tasks.sorted.filter { $0.serviceName?.hasPrefix(HomeWorkload.prefix) == true }
        for task in tasks where mayStart(task) && !mayStart(before.tasks[task.id]) {
            guard releases[task.id]?.index ?? 0 <= before.index else { continue }
            let beside: [SwarmTask] = tasks.filter {
                !$0.status.state.isTerminal && ($0.desiredState == .running || $0.serviceID != task.serviceID)
            }
            releases[task.id] = Release(index: before.index, beside: Set(beside.map(\.id)))
        }
    }

    private mutating func noteSilence(in store: ObjectStore, at now: Int64) {
        for node in store.nodes.sorted where node.status.state != "ready" {
            silentAt[node.id] = now
            unheard.formUnion(store.tasks(onNode: node.id).filter { !$0.status.state.isTerminal }.map(\.id))
        }
    }

    /// Any start on a named volume counts as a write.
    private static func showsData(_ task: SwarmTask, at path: String) -> Bool {
        guard let finding = task.status.mounts?.first(where: { $0.path == path }), finding.place != .volume else {
            return task.runningSince != nil
        }
        return finding.isWritten
    }

    /// A scale-down to 1 or more ends slots. After a scale-down to 0, those with data return first.
    private mutating func followSlots(of service: Service, among tasks: [SwarmTask]) throws(Violation) {
        guard !service.spec.isGlobal else { return }
        let filled: Set<Int> = Set(tasks.filter { $0.desiredState != .remove }.compactMap(\.slot))
        let known: Set<Int> = slots[service.id] ?? []
        if service.spec.replicas == 0 { scaledToZero.insert(service.id) }
        guard service.spec.replicas > 0, filled.count >= service.spec.replicas else {
            return slots[service.id] = known.union(filled)
        }
        let hasOpenedSlot: Bool = scaledToZero.remove(service.id) != nil && !filled.isSubset(of: known)
        for (owner, all) in branches where owner.service == service.id {
            guard let slot = owner.slot, known.contains(slot), !filled.contains(slot) else { continue }
            if hasOpenedSlot, all.contains(where: { !$0.isGivenUp && $0.heardAt != nil }) {
                throw Violation(text: "\(service.spec.name) opens a new slot instead of one that has data")
            }
            for index in all.indices { branches[owner]?[index].isGivenUp = true }
        }
        slots[service.id] = filled
    }

    // MARK: Tasks

    mutating func note(_ write: Int, by task: ObjectID, at path: String) {
        guard let place = mounts[task]?[path] else { return }
        branches[place.owner]?[place.branch].writes.append(write)
    }

    mutating func start(_ container: SimulatedNode.Container, on node: Int, in world: World) throws(Violation) {
        guard let task = container.assigned, let kind = HomeKind(serviceNamed: task.serviceName) else { return }
        let disk: VolumeDisk = world.nodes[node].volumeDisk
        for mount in disk.mounts[container.info.id] ?? [] {
            let owner: Owner = owner(of: mount.finding, task, kind)
            try checkAlone(container, at: mount, of: owner, on: world.nodes[node])
            try start(task, on: disk.data(at: mount), of: owner, at: mount.finding, in: world)
        }
    }

    private mutating func owner(of finding: MountFinding, _ task: SwarmTask, _ kind: HomeKind) -> Owner {
        var owner = Owner(kind: kind, path: finding.path)
        if finding.place == .unnamed || kind == .spread {
            owner.service = task.serviceID
            owner.slot = task.slot
            owner.node = task.slot == nil ? task.nodeID : nil
        } else if kind.isCluster {
            owner.slot = task.slot
        }
        return owner
    }

    /// No two servers or members open the same files, and no slot gets another one's.
    private func checkAlone(
        _ container: SimulatedNode.Container, at mount: SimulatedMount, of owner: Owner, on node: SimulatedNode
    ) throws(Violation) {
        let name: String = container.info.name
        if mount.finding.server != nil || owner.kind.isCluster {
            for (id, other) in node.containers.sorted(by: { $0.key < $1.key })
            where other.info.state == .running && other.task != container.task {
                guard node.volumeDisk.mounts[id]?.contains(where: { $0.finding.source == mount.finding.source }) == true
                else { continue }
                throw Violation(text: "\(mount.finding.source) has two servers: \(other.info.name) and \(name)")
            }
        }
        guard owner.kind != .spread, let first = node.volumeDisk.data(at: mount).first,
            branches.contains(where: { $0 != owner && $1.contains { $0.writes.first == first } })
        else { return }
        throw Violation(text: "\(name) starts on another slot's data in \(mount.finding.source)")
    }

    private mutating func start(
        _ task: SwarmTask, on data: [Int], of owner: Owner, at finding: MountFinding, in world: World
    ) throws(Violation) {
        var all: [Branch] = branches[owner] ?? []
        let present: Set<Int> = Set(data)
        let running: Set<ObjectID> = Set(
            world.nodes.filter { !$0.hasLeft }.flatMap(\.containers.values).filter { $0.info.state == .running }.map(
                \.task))
        // Until its first write, only its tasks show where a branch is.
        let neighbors: Set<ObjectID> = world.tasks(sharing: finding, with: task)
        let found: Int? = all.indices.filter { index in
            all[index].writes.isEmpty
                ? !all[index].tasks.isDisjoint(with: neighbors) : present.isSuperset(of: all[index].writes)
        }.max { all[$0].writes.count < all[$1].writes.count }
        let own: Int = found ?? all.count
        if found == nil { all.append(Branch(writes: data)) }
        // A silent node may start a task that the leader has replaced long ago.
        let isStale: Bool = unheard.contains(task.id) && world.checker.truth.tasks[task.id]?.desiredState != .running
        let mayOverlap: Bool = finding.place != .volume && finding.server?.isCache != false
        let hasChosen: Bool =
            all[own].isContested || found == nil && all.contains { $0.isContested && $0.writes.isEmpty }
        var isContested: Bool = false
        for (index, other) in all.enumerated() where index != own && !other.isGivenUp && !isStale {
            let release: Release? = releases[task.id]
            let isUnknown: Bool = other.heardAt ?? .max > release?.index ?? .max
            let isRunning: Bool = !other.tasks.isDisjoint(with: running)
            if isUnknown && !other.tasks.isDisjoint(with: unheard) || other.writes.isEmpty && !isRunning
                || hasFailedOver(other, of: owner, at: finding, in: world)
            {
                all[index].isGivenUp = true
            } else if other.isContested && hasChosen, !isRunning {
                all[index].isGivenUp = true
            } else if other.isContested && hasChosen || other.writes.isEmpty
                || mayOverlap && isUnknown && release?.beside.isDisjoint(with: other.tasks) == false
            {
                all[index].isContested = true
                isContested = true
            } else {
                throw Violation(
                    text: "\(task.containerName) starts on \(data.suffix(3)) at \(finding.path) on "
                        + "\(task.nodeID ?? "-"), but \(other.writes.suffix(3)) was acknowledged")
            }
        }
        if !isStale || found == nil {
            all[own].isGivenUp = isStale
            all[own].isContested = isContested
            all[own].startedAt = world.now
        }
        all[own].tasks.insert(task.id)
        if found != nil, !data.isEmpty { checkedKinds.insert(owner.kind) }
        branches[owner] = all
        mounts[task.id, default: [:]][finding.path] = (owner, own)
    }

    /// A spread replica and an unnamed volume without a database do not wait for a lost node. The user gives up any
    /// other data, after the faults, if its node has left for good.
    private func hasFailedOver(_ branch: Branch, of owner: Owner, at finding: MountFinding, in world: World) -> Bool {
        guard let last = branch.writes.last else { return false }
        let failsOver: Bool =
            owner.kind == .spread || finding.place == .unnamed && finding.server?.isCache != false && owner.node == nil
        return world.nodes.contains { node in
            (failsOver ? silentAt[node.id] ?? -1 >= branch.startedAt || node.hasLeft : node.hasLeft && world.isCalm)
                && node.volumeDisk.has(last)
        }
    }
}

extension World {
    /// The other tasks whose containers have the same storage on the task's node.
    fileprivate func tasks(sharing finding: MountFinding, with task: SwarmTask) -> Set<ObjectID> {
        guard let node = task.nodeID.flatMap(index(of:)).map({ nodes[$0] }) else { return [] }
        return Set(
            node.containers.filter { id, _ in
                node.volumeDisk.mounts[id]?.contains { $0.finding.source == finding.source } == true
            }.values.map(\.task))
    }
}
