import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Keeps the nodes of sticky slots when their service is removed, and gives them to the next service of that name.
///
/// Volumes outlive `stack rm`, so a stack that is deployed again must find them.
struct SlotRetention {
    /// Beyond this number of removed services, the oldest record is dropped.
    static let maximumRecords = 1000

    private struct Record: ResourcePayload {
        static let kind = "removed-slots"
        var stack: String?
        var nodes: [String: ObjectID]

        func validate() {}
    }

    let store: ObjectStore

    func apply(to outcome: inout RequestHandler.Outcome) throws(SwarmError) {
        for (index, action) in outcome.actions.enumerated() {
            switch action {
            case .remove(.service, let id):
                if let service = store.services[id] { outcome.actions += try retain(service) }
            case .create(.service(var service)) where service.spec.options.placementSticky:
                guard let stored = store.resource(ofKind: Record.kind, named: service.spec.name) else { continue }
                outcome.warn(restore(stored, to: &service))
                outcome.actions[index] = .create(.service(service))
                outcome.actions.append(.remove(.resource, stored.id))
            case .update(.service(var service)) where service.placementState?.slotNodes != nil:
                // Here and not only in the next plan, because the label may be back by then.
                guard !service.spec.options.placementSticky else { continue }
                service.editPlacement { $0.slotNodes = nil }
                outcome.actions[index] = .update(.service(service))
            case .update(.service(let service)) where service.spec.options.placementSticky:
                outcome.warn(unknownNodes(of: service))
            default: break
            }
        }
    }

    /// A service that becomes sticky without a task has nothing from which to learn where its volumes are.
    private func unknownNodes(of service: Service) -> [String] {
        guard store.services[service.id]?.spec.options.placementSticky == false,
            !store.tasks(ofService: service.id).contains(where: { $0.nodeID != nil && $0.desiredState < .remove })
        else { return [] }
        return [
            "service \(service.spec.name) has no task, so its slots will stick to the nodes on which they next start. "
                + "If its volumes exist, first run `swarmctl service reassign --node NODE \(service.spec.name) SLOT`"
        ]
    }

    private func retain(_ service: Service) throws(SwarmError) -> [StoreAction] {
        guard let nodes = service.placementState?.slotNodes else { return [] }
        let record = Record(stack: service.spec.labels?[StackLabel.namespace], nodes: nodes)
        let spec = try CustomResourceSpec(name: service.spec.name, record)
        if var stored = store.resource(ofKind: Record.kind, named: spec.name) {
            stored.spec = spec
            return [.update(.resource(stored))]
        }
        let all = store.resources(ofKind: Record.kind).sorted { ($0.updatedAt, $0.id) < ($1.updatedAt, $1.id) }
        return all.dropLast(Self.maximumRecords - 1).map { .remove(.resource, $0.id) }
            + [.create(.resource(CustomResource(id: "slots-" + service.id, spec: spec)))]
    }

    /// A node that is gone, or that the new constraints rule out, is not waited for. Returns a notice.
    private func restore(_ stored: CustomResource, to service: inout Service) -> [String] {
        guard let record = try? stored.spec.payload(as: Record.self),
            record.stack == service.spec.labels?[StackLabel.namespace]
        else { return [] }
        let placement = service.spec.taskTemplate.placement
        let nodes = record.nodes.filter { store.nodes[$0.value]?.satisfies(placement) == true }
        service.editPlacement { $0.slotNodes = nodes }
        guard !nodes.isEmpty else { return [] }
        return ["the sticky slots return to the nodes that the removed service \(service.spec.name) had"]
    }
}
