import HashTreeCollections
import Store
import SwarmCore
import SwarmModel

/// An update for one node, found by reading only the objects that have changed.
struct SessionChanges {
    /// The session once the update is sent.
    private(set) var session: LeaderSession
    /// How many objects were compared.
    private(set) var steps: Int = 0
    private var tasks: AssignmentDelta = AssignmentDelta()
    private var others: AssignmentDelta = AssignmentDelta()
    private var gainedNetworks: [ObjectID] = []
    private var hasOtherNetworks: Bool = false

    /// In the order in which a reader needs the items.
    var delta: AssignmentDelta {
        AssignmentDelta(changed: others.changed + tasks.changed, removed: tasks.removed + others.removed)
    }

    /// The session must be up to date in all but the given tasks, objects and services.
    init(
        for node: ObjectID, _ session: LeaderSession, tasks: [ObjectID], objects: Set<AssignmentKey>,
        services: [ObjectID], _ store: ObjectStore, _ directory: inout EndpointDirectory
    ) {
        self.session = session
        var objects: Set<AssignmentKey> = objects
        for id in tasks { objects.formUnion(compare(task: id, on: node, store)) }
        for key in objects.sorted() { compare(object: key, store) }
        var services: [ObjectID] = services
        if hasOtherNetworks {
            // Any service that the node holds may now go, or show other addresses.
            var all: Set<ObjectID> = Set(services)
            for case .endpoints(let id) in session.sent.keys { all.insert(id) }
            for network in gainedNetworks { all.formUnion(directory.services(on: network, in: store)) }
            services = all.sorted()
        }
        for id in services { compare(service: id, store, &directory) }
    }

    /// Returns the objects that the node may have begun or ceased to need.
    private mutating func compare(task id: ObjectID, on node: ObjectID, _ store: ObjectStore) -> [AssignmentKey] {
        let task: SwarmTask? = store.tasks[id].flatMap { $0.nodeID == node && $0.status.state >= .assigned ? $0 : nil }
        if record(.task(id), task?.version.index) {
            if let task { tasks.changed.append(.task(task.asAssigned)) } else { tasks.removed.append(.task(id)) }
        }
        return session.dependencies.replace(id, with: task?.dependencies ?? [])
    }

    private mutating func compare(object key: AssignmentKey, _ store: ObjectStore) {
        let (isNeeded, wasHeld): (Bool, Bool) = (session.dependencies.contains(key), session.sent[key] != nil)
        guard isNeeded || wasHeld else { return }
        let item: AssignmentItem? =
            switch key {
            case .network(let id):
                store.networks[id].flatMap { isNeeded || $0.spec.ingress == true ? .network($0) : nil }
            case .secret(let id): isNeeded ? store.secrets[id].map { .secret($0) } : nil
            case .config(let id): isNeeded ? store.configs[id].map { .config($0) } : nil
            case .task, .endpoints: nil
            }
        guard record(key, item?.fingerprint) else { return }
        if let item { others.changed.append(item) } else { others.removed.append(key) }
        guard case .network(let id) = key, wasHeld != (item != nil) else { return }
        hasOtherNetworks = true
        if item != nil { gainedNetworks.append(id) }
    }

    private mutating func compare(service id: ObjectID, _ store: ObjectStore, _ directory: inout EndpointDirectory) {
        let view: EndpointDirectory.View? = directory.view(id, in: store) { [sent = session.sent] in
            sent[.network($0)] != nil
        }
        guard record(.endpoints(id), view?.fingerprint) else { return }
        if let view { others.changed.append(.endpoints(view.service)) } else { others.removed.append(.endpoints(id)) }
    }

    /// Returns whether the node holds something else.
    private mutating func record(_ key: AssignmentKey, _ fingerprint: UInt64?) -> Bool {
        steps += 1
        guard session.sent[key] != fingerprint else { return false }
        session.sent[key] = fingerprint
        return true
    }
}
