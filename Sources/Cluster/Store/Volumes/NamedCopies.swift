package import SwarmModel

/// A slot's own copy of a named volume begins as what its node has under that name. The node renames it.
extension StoreDraft {
    /// Completes a new record if it is about the copy that a cluster's member has.
    package mutating func noteMember(
        in record: inout TrackedVolume, for task: SwarmTask, of service: Service, on node: ObjectID
    ) {
        guard service.volumeSharing == .never, let slot = task.slot,
            let mount = store.volumeMounts(of: service, in: task.spec).first(where: { $0.matches(record.name) }),
            let name = mount.namedVolume
        else { return }
        record.member = SlotMount(of: service, slot: slot, path: mount.path, namedVolume: name)
        passOn(name, to: &record, on: node)
    }

    /// The record of the named volume ends if its data is what the node renames.
    package mutating func passOn(_ name: String, to copy: inout TrackedVolume, on node: ObjectID) {
        guard let former = store.volumes[name], former.node == node else { return }
        copy.database = former.database
        removeVolume(name)
    }
}

extension ObjectStore {
    /// Whether the members of a cluster have copies of the volume. Only the first slots are looked at.
    func hasMemberCopies(of name: String) -> Bool {
        (1...9).contains { volumes[SlotMount.prefix(ofCopiesOf: name) + String($0)]?.member != nil }
    }

    /// Whether the node has yet to rename its volume for a slot.
    package func isBeingRenamed(_ name: String, on node: ObjectID) -> Bool {
        volumes.owned(by: node).contains { $0.origin == .existing && $0.claim.namedVolume == name }
    }
}
