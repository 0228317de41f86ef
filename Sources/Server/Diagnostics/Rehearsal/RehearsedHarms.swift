import Store
import SwarmModel

extension RehearsedSwarm {
    /// The harm that the written services do to data. The tasks that the rehearsal has started have written none.
    func dataHarms(for principal: Principal) -> [DataHarm] {
        let before: ObjectStore = trace.before
        let names: [String] = trace.written.sorted()
        let written: [Service] = names.compactMap(store.services.named)
        let ended: [Service] = names.compactMap(before.services.named).filter { !store.services.contains($0.id) }
        guard !ended.isEmpty || written.contains(where: { $0.spec.mayHarmData(after: before.services[$0.id]?.spec) })
        else { return [] }
        var draft = StoreDraft(before, maximumActions: .max)
        for service in ended { draft.remove(.service, service.id) }
        for service in written { draft.put(.service(service)) }
        let change = DataChange(from: VolumeFacts(before), to: VolumeFacts(draft.store), for: principal)
        let removed: [Service] = ended.filter { service in
            store.services.named(service.spec.name) == nil
                && (!service.spec.writableStorage.isEmpty || before.volumes.slots.has(service.id))
        }
        return written.flatMap { change.harms(of: $0, removed: removed) }
    }
}
