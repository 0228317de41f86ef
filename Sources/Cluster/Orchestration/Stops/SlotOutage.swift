import Store
import SwarmModel

/// The slots of a service that are out, for `disruption.max`. A slot on a silent node, or that a backup pauses, is out.
struct SlotOutage {
    private static let maximumNames: Int = 3

    private let isGlobal: Bool
    /// The tasks that surely serve.
    private var serving: [SlotKey: [ObjectID]] = [:]
    /// With the names of their tasks.
    private var out: [SlotKey: String] = [:]
    /// The replicas that have no task at all.
    private var missing: Int = 0

    init(of service: Service, in store: ObjectStore) {
        isGlobal = service.spec.isGlobal
        let paused: Set<String> = Set(
            store.volumes.activeOperations.filter { $0.backup?.mode == .pause }.flatMap(\.names))
        var names: [SlotKey: String] = [:]
        store.forEachTask(ofService: service.id) { task in
            guard task.isCanary != true, Self.holdsPlace(task, of: service, in: store) else { return }
            let key = SlotKey(task, isGlobal: service.spec.isGlobal)
            names[key] = task.displayName
            if store.surelyServes(task), task.volumeClaims?.contains(where: { paused.contains($0.name) }) != true {
                serving[key, default: []].append(task.id)
            }
        }
        out = names.filter { serving[$0.key] == nil }
        if !isGlobal { missing = max(0, Int(clamping: service.spec.replicas) - names.count) }
    }

    /// Whether another task of the slot serves, as in a start-first replacement.
    func hasStandIn(for task: SwarmTask) -> Bool {
        serving[SlotKey(task, isGlobal: isGlobal)]?.contains { $0 != task.id } == true
    }

    func count(apartFrom task: SwarmTask) -> Int {
        missing + out.count - (out[SlotKey(task, isGlobal: isGlobal)] == nil ? 0 : 1)
    }

    func names(apartFrom task: SwarmTask) -> String {
        let own = SlotKey(task, isGlobal: isGlobal)
        let listed: [String] = out.keys.filter { $0 != own }.sorted().prefix(Self.maximumNames).compactMap { out[$0] }
        let rest: Int = count(apartFrom: task) - listed.count
        guard !listed.isEmpty else { return "\(rest) more of its replicas" }
        return listed.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    /// A slot that a scale-down or new constraints have ended counts until its task has stopped. A global service's
    /// slot on a drained or lost node counts for as long as that node meets the constraints.
    private static func holdsPlace(_ task: SwarmTask, of service: Service, in store: ObjectStore) -> Bool {
        guard !task.isCurrent else { return true }
        guard let node = store.nodes[task.nodeID ?? ""] else { return false }
        if !task.isStopped, !node.cannotStop(task) { return true }
        return service.spec.isGlobal && node.satisfies(service.spec.taskTemplate.placement)
    }
}
