import Store
import SwarmModel

/// A slot without a node, for which the stops of the other slots may wait.
///
/// A task that is prepared to follow one of those must not take the room, or each would wait for the other.
enum UnplacedSlot {
    static func mayBeAwaited(in service: Service, of store: ObjectStore) -> Bool {
        let spec: ServiceSpec = service.spec
        guard spec.options.takesTurns, !spec.isGlobal, !spec.isSidecar else { return false }
        return store.containsTask(ofService: service.id) { $0.isLive && $0.isUnplaceable && !$0.isReplacing }
    }
}

extension ServiceOptions {
    /// Whether a planned stop waits for the service's other slots.
    var takesTurns: Bool { self.disruptionMax != nil || hasPrimaryProbe }
}
