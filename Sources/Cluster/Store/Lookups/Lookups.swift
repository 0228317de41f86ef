import HashTreeCollections
import SwarmModel

/// The indexes that let the allocator, the scheduler and the admission checks read only what a change concerns.
package struct Lookups: Sendable {
    package private(set) var placement: PlacementIndex = PlacementIndex()
    package private(set) var addresses: AddressIndex = AddressIndex()
    package private(set) var catalog: ObjectCatalog = ObjectCatalog()
    private(set) var waits: WaitIndex = WaitIndex()

    mutating func replace(_ before: StoreObject?, with after: StoreObject?) {
        switch after ?? before {
        case .task:
            var (old, new): (SwarmTask?, SwarmTask?)
            if case .task(let task)? = before { old = task }
            if case .task(let task)? = after { new = task }
            placement.replace(old, with: new)
            addresses.replace(old, with: new)
            waits.replace(old, with: new)
        case .service(let service):
            var (old, new): (Service?, Service?)
            if case .service(let service)? = before { old = service }
            if case .service(let service)? = after { new = service }
            catalog.replace(old, with: new)
            addresses.replace(old, with: new)
            waits.noteWrite(of: service)
        case .network(let network):
            catalog.replace(before, with: after)
            addresses.noteWrite(of: network.id, isRemoved: after == nil)
        case .secret, .config: catalog.replace(before, with: after)
        case .node(let node): waits.noteWrite(inSurroundings: node.id)
        case .cluster, .resource, nil: break
        }
    }
}

extension TreeDictionary where Value == Int {
    /// A count of 0 is not stored.
    mutating func add(_ amount: Int, to key: Key) {
        let sum: Int = (self[key] ?? 0) + amount
        self[key] = sum == 0 ? nil : sum
    }
}

extension MultiIndex {
    /// Nil stands for no key.
    mutating func move(_ member: ObjectID, from old: ObjectID?, to new: ObjectID?) {
        guard old != new else { return }
        if let old { remove(member, under: old) }
        if let new { insert(member, under: new) }
    }
}
