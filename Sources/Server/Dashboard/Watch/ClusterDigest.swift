import Diagnostics
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The encoded summary of every node, service, task and tracked volume.
///
/// An object is encoded again only after it has changed. Volumes are the exception: they depend on the others.
struct ClusterDigest: Sendable {
    enum Kind: String, CaseIterable {
        case nodes = "Nodes"
        case services = "Services"
        case tasks = "Tasks"
        case volumes = "Volumes"
    }

    struct Entry: Sendable {
        var version: UInt64
        var summary: RawJSON
        /// For viewers, if they get another.
        var redacted: RawJSON?
        /// For callers with a stack limit, if they get another.
        var limited: RawJSON?
        /// Every caller sees a node.
        var isShared = false
        var service: ObjectID?
        var stack: String?
        var isOutdated = false
        var verdict: ServiceVerdict?

        /// Nil if the object is hidden.
        func summary(for audience: Audience) -> RawJSON? {
            guard isShared || audience.stacks.contains(stack) else { return nil }
            if let limited, audience.stacks != .all { return limited }
            return audience.seesOutput ? summary : redacted ?? summary
        }
    }

    /// What one ``update(to:at:)`` changed.
    struct Changes: Sendable {
        fileprivate var cluster: RawJSON?
        fileprivate var objects: [Kind: [(id: ObjectID, old: Entry?, new: Entry?)]] = [:]

        fileprivate mutating func note(_ kind: Kind, _ id: ObjectID, from old: Entry?, to new: Entry?) {
            if old?.summary != new?.summary || old?.limited != new?.limited || old?.stack != new?.stack {
                objects[kind, default: []].append((id, old, new))
            }
        }

        /// Empty if the caller sees none of the changes. An object that leaves its stacks counts as removed.
        func members(for audience: Audience) -> JSONValue {
            var members: JSONValue = [:]
            var removed: JSONValue = [:]
            members.add("Cluster", cluster)
            for kind in Kind.allCases {
                var (changed, gone): ([RawJSON], [ObjectID]) = ([], [])
                for (id, old, new) in objects[kind] ?? [] {
                    if let summary = new?.summary(for: audience) {
                        changed.append(summary)
                    } else if old?.summary(for: audience) != nil {
                        gone.append(id)
                    }
                }
                members.add(kind.rawValue, unlessEmpty: changed)
                removed.add(kind.rawValue, unlessEmpty: gone)
            }
            if !removed.members.isEmpty { members.add("Removed", removed) }
            return members
        }
    }

    /// A verdict also depends on the time, the nodes and other services. All are checked again at most this often.
    private static let verdictInterval: Duration = .seconds(2)

    private var judged: (index: UInt64, time: Timestamp) = (0, .zero)
    private var last: (cluster: ObjectID?, index: UInt64)?
    private var cluster: RawJSON?
    private var nodes: [ObjectID: Entry] = [:]
    private var services: [ObjectID: Entry] = [:]
    private var tasks: [ObjectID: Entry] = [:]
    /// By name.
    private var volumes: [String: Entry] = [:]

    func snapshot(for audience: Audience) -> JSONValue {
        var members: JSONValue = [:]
        members.add("Cluster", cluster)
        for (kind, entries) in [(Kind.nodes, nodes), (.services, services), (.tasks, tasks), (.volumes, volumes)] {
            members.add(kind.rawValue, entries.values.compactMap { $0.summary(for: audience) })
        }
        return members
    }

    /// Ignores a store that is older than the last one.
    mutating func update(to view: ManagerView, at now: Timestamp = .zero) -> Changes {
        var changes = Changes()
        let (store, summary) = (view.store, Summaries.cluster(view))
        let index: UInt64? = last?.cluster == store.cluster?.id ? last?.index : nil
        if let index, store.index < index { return changes }
        if summary != cluster { (cluster, changes.cluster) = (summary, summary) }
        let outdated: [ObjectID] = outdatedVerdicts(in: store, at: now)
        guard store.index != index || !outdated.isEmpty else { return changes }
        last = (store.cluster?.id, store.index)
        updateNodes(store, &changes)
        let haveNodesChanged = changes.objects[.nodes] != nil
        var stale = Set(services.keys.lazy.filter { !store.services.contains($0) })
        store.services.forEach { service in
            // A canary's share depends on which nodes are up.
            if services[service.id]?.version != service.version.index || haveNodesChanged && service.canary != nil {
                stale.insert(service.id)
            }
        }
        var judge = ServiceJudge(store, at: now)
        for id in updateTasks(store, of: stale, &changes).union(stale).union(outdated) {
            let entry = store.services[id].map { self.entry(of: $0, judge.verdict(of: $0), in: store) }
            changes.note(.services, id, from: services[id], to: entry)
            services[id] = entry
        }
        updateVolumes(store, &changes)
        return changes
    }

    private mutating func outdatedVerdicts(in store: ObjectStore, at now: Timestamp) -> [ObjectID] {
        guard now >= judged.time + Self.verdictInterval || now < judged.time else { return [] }
        let hasChanged: Bool = judged.index != store.index
        judged = (store.index, now)
        var judge = ServiceJudge(store, at: now)
        return services.compactMap { id, entry in
            guard hasChanged || entry.verdict?.state == .starting || entry.verdict?.reason == .restarting else {
                return nil
            }
            return store.services[id].map { judge.verdict(of: $0) } == entry.verdict ? nil : id
        }
    }

    private mutating func updateVolumes(_ store: ObjectStore, _ changes: inout Changes) {
        var former: [String: Entry] = volumes
        volumes = [:]
        let facts: VolumeFacts = VolumeFacts(store)
        for volume in store.volumes.all where !volume.isExternal {
            let health = VolumeHealth(of: volume, facts)
            let users: [Service] = health.services
            let own: [Service] = users.filter { $0.stack == volume.stack }
            let entry = Entry(
                version: store.index, summary: Summaries.volume(health, users: users, in: store),
                limited: own.count == users.count ? nil : Summaries.volume(health, users: own, in: store),
                stack: volume.stack)
            changes.note(.volumes, volume.name, from: former.removeValue(forKey: volume.name), to: entry)
            volumes[volume.name] = entry
        }
        for (name, entry) in former { changes.note(.volumes, name, from: entry, to: nil) }
    }

    private mutating func updateNodes(_ store: ObjectStore, _ changes: inout Changes) {
        store.nodes.forEach { node in
            guard nodes[node.id]?.version != node.version.index else { return }
            let entry = Entry(version: node.version.index, summary: Summaries.node(node), isShared: true)
            changes.note(.nodes, node.id, from: nodes.updateValue(entry, forKey: node.id), to: entry)
        }
        for id in nodes.keys.filter({ !store.nodes.contains($0) }) {
            changes.note(.nodes, id, from: nodes.removeValue(forKey: id), to: nil)
        }
    }

    /// Encodes the changed tasks, and all tasks of the stale services. Returns the services of those tasks.
    private mutating func updateTasks(
        _ store: ObjectStore, of stale: Set<ObjectID>, _ changes: inout Changes
    ) -> Set<ObjectID> {
        var (touched, count): (Set<ObjectID>, Int) = ([], 0)
        store.tasks.forEach { task in
            guard let serviceID = task.serviceID else { return }
            if tasks[task.id]?.version == task.version.index, !stale.contains(serviceID) {
                count += 1
                return
            }
            store.services.visit(serviceID) { service in
                let entry = Self.entry(of: task, service, in: store)
                changes.note(.tasks, task.id, from: tasks.updateValue(entry, forKey: task.id), to: entry)
                touched.insert(serviceID)
                count += 1
            }
        }
        guard tasks.count > count else { return touched }
        for (id, entry) in tasks {
            guard let service = entry.service, !store.tasks.contains(id) || !store.services.contains(service) else {
                continue
            }
            changes.note(.tasks, id, from: tasks.removeValue(forKey: id), to: nil)
            touched.insert(service)
        }
        return touched
    }

    private static func entry(of task: SwarmTask, _ service: Service, in store: ObjectStore) -> Entry {
        let isOutdated =
            task.jobIteration != service.jobStatus?.jobIteration
            || !task.isUpToDate(with: service, on: store.nodes[task.nodeID ?? ""])
        let summarize = { Summaries.task(task, error: $0, isOutdated: isOutdated) }
        return Entry(
            version: task.version.index, summary: summarize(task.status.err),
            redacted: Summaries.redacted(task.status.err, of: [task.spec]).map { summarize($0) }, service: service.id,
            stack: service.stack, isOutdated: isOutdated)
    }

    private func entry(of service: Service, _ verdict: ServiceVerdict, in store: ObjectStore) -> Entry {
        func summarize(message: String?) -> RawJSON {
            var service = service
            service.updateStatus = service.updateStatus?.withResolvedReason
            service.updateStatus?.message = message
            return Summaries.service(service, verdict, in: store) { tasks[$0]?.isOutdated == true }
        }
        let message = service.updateStatus?.message
        return Entry(
            version: service.version.index, summary: summarize(message: message),
            redacted: Summaries.redacted(message, of: service.templates).map(summarize), service: service.id,
            stack: service.stack,
            verdict: verdict)
    }
}
