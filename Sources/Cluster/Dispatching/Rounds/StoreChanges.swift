import Store
import SwarmModel

/// The objects that have changed since the last ``DispatchRound`` began, as far as an assignment can depend on them.
///
/// It is collected on Raft's thread, so it reads only the commits. The round looks up what depends on each object.
struct StoreChanges: Sendable {
    /// Beyond this many changes their identifiers are dropped, and the next round compares everything.
    static let countMax: Int = 50_000
    static let everything: StoreChanges = StoreChanges(isEverything: true)

    private(set) var isEverything: Bool = false
    private(set) var tasksByNode: [ObjectID: Set<ObjectID>] = [:]
    private(set) var tasksByService: [ObjectID: Set<ObjectID>] = [:]
    /// Services, and the tasks of standalone containers, which are listed like services.
    private(set) var services: Set<ObjectID> = []
    /// Networks, secrets and configs.
    private(set) var objects: Set<AssignmentKey> = []
    /// Nodes that came, went, or changed in a way that their tasks' endpoints show.
    private(set) var nodes: Set<ObjectID> = []
    private var count: Int = 0

    var isEmpty: Bool { !isEverything && count == 0 }

    init(isEverything: Bool = false) { self.isEverything = isEverything }

    mutating func add(_ commit: Commit) {
        for change in commit.changes where !isEverything {
            if add(change) { count += 1 }
            if isEverything || count > Self.countMax { self = .everything }
        }
    }

    /// Returns whether an assignment may depend on the change.
    private mutating func add(_ change: StoreChange) -> Bool {
        var matters: Bool = false
        if case .node(let old)? = change.before, case .node(let new)? = change.after, old.looksToTasks(like: new) {
            return false
        }
        for object in [change.before, change.after] {
            switch object {
            case .task(let task): add(task)
            case .service(let service): services.insert(service.id)
            case .node(let node): nodes.insert(node.id)
            case .network(let network):
                objects.insert(.network(network.id))
                // Every node holds it, and it decides where published services are listed.
                if network.spec.ingress == true { isEverything = true }
            // The tasks that use a new secret or config come later.
            case .secret(let secret) where change.before != nil: objects.insert(.secret(secret.id))
            case .config(let config) where change.before != nil: objects.insert(.config(config.id))
            case .secret, .config, .resource, .cluster, nil: continue
            }
            matters = true
        }
        return matters
    }

    mutating func add(_ task: SwarmTask) {
        if let node = task.nodeID { tasksByNode[node, default: []].insert(task.id) }
        if let service = task.serviceID { tasksByService[service, default: []].insert(task.id) }
        if task.isAttachment { services.insert(task.id) }
    }
}

extension Node {
    /// Whether the endpoints of the node's tasks are the same with both.
    fileprivate func looksToTasks(like other: Node) -> Bool {
        (status.state == "down") == (other.status.state == "down") && status.addr == other.status.addr
            && description.hostname == other.description.hostname
    }
}
