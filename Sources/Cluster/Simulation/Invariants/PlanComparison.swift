import Allocation
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What earlier plans have remembered saves work, and changes no decision.
///
/// A plan equals the one that reads every slot and every waiting task of the same services. A service may react to
/// another one a plan later, so all services are read only when a plan finds nothing to do. A service that rebalances
/// looks for room by a timer, and may be later still.
enum PlanComparison {
    static func check(_ partial: Plan, of store: ObjectStore, plan: (ObjectStore) -> Plan) throws(Violation) {
        var whole: ObjectStore = store
        whole.settled = partial.actions.isEmpty ? store.settled.withoutFindings : store.settled.withoutDetails
        var full: [StoreAction] = plan(whole).actions
        if partial.actions.isEmpty { full.removeAll { isMove($0, in: store) } }
        guard full != partial.actions else { return }
        let missing: [StoreAction] = full.filter { !partial.actions.contains($0) }
        let extra: [StoreAction] = partial.actions.filter { !full.contains($0) }
        guard !missing.isEmpty || !extra.isEmpty else { return }
        let kind: String = partial.actions.isEmpty ? "an empty" : "a partial"
        throw Violation(
            text: "\(kind) plan at index \(store.index) lacks [\(describe(missing, in: store))] of the full one, "
                + "and adds [\(describe(extra, in: store))]")
    }

    private static func isMove(_ action: StoreAction, in store: ObjectStore) -> Bool {
        switch action {
        case .create(.task(let task)): task.move != nil
        case .update(.service(let service)):
            store.services[service.id]?.placementState?.isRebalanceRequested == true
                && service.placementState?.isRebalanceRequested != true
        default: false
        }
    }

    private static func describe(_ actions: [StoreAction], in store: ObjectStore) -> String {
        actions.prefix(3).map { action in
            switch action {
            case .create(let object): "create \(name(of: object))"
            case .remove(let kind, let id): "remove \(store.object(kind, id).map(name) ?? id)"
            case .update(let object):
                "update \(name(of: object)): \(difference(store.object(object.kind, object.id), object))"
            }
        }.joined(separator: "; ")
    }

    private static func name(of object: StoreObject) -> String {
        if case .task(let task) = object { task.containerName } else { object.uniqueName ?? object.id }
    }

    private static func difference(_ old: StoreObject?, _ new: StoreObject) -> String {
        let before: Set<Substring> = Set(old.map { "\($0)".split(separator: ",") } ?? [])
        return String("\(new)".split(separator: ",").filter { !before.contains($0) }.joined(separator: ",").prefix(400))
    }
}
