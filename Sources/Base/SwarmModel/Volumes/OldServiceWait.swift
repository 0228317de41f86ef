import SwarmCore

/// Why `volume.wait-for` keeps a service's tasks from starting: the service that it replaces still exists.
///
/// A service that is scaled to 0 counts too, because it can be scaled up again.
package struct OldServiceWait: Sendable, Equatable {
    package static let label: String = ServiceOptionTable.prefix + "volume.wait-for"
    package static let maximumCount: Int = 16

    /// The old service's name.
    package let service: String
    package let storage: WritableStorage

    /// Nil unless `new` waits for `old`. Only an older service counts, so a name can be used again.
    package init?(of new: Service, for old: Service) {
        guard old.id != new.id, old.createdAt <= new.createdAt, new.spec.awaitedServices.contains(old.spec.name),
            old.spec.labels?[StackLabel.namespace] == new.spec.labels?[StackLabel.namespace],
            let storage = new.spec.firstStorage(alsoIn: old.spec.writableStorage)
        else { return nil }
        (service, self.storage) = (old.spec.name, storage)
    }

    /// What follows "waits".
    package var text: String { "for the removal of service \(service), which has \(storage)" }

    package var remedy: String {
        "Remove it with `swarmctl service rm \(service)`, or deploy the stack with --prune."
    }
}

extension ServiceSpec {
    /// The names in `volume.wait-for`.
    package var awaitedServices: [String] { labels?[OldServiceWait.label] == nil ? [] : options.volumeWaitFor }

    /// The first place that this service writes to, and that overlaps the storage of another service.
    package func firstStorage(alsoIn others: [WritableStorage]) -> WritableStorage? {
        let index: StorageIndex<WritableStorage> = StorageIndex(others)
        return writableStorage.first { index.overlaps($0) && !$0.source.contains(".Service.") }
    }
}
