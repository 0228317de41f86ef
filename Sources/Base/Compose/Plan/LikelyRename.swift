import SwarmCore
import SwarmModel

/// A new service with the image name, the command and an exclusive mount of a service that has left the file.
///
/// Without `--prune` the old service stays, so both would write to the same data.
struct LikelyRename {
    let new: String
    let old: String
    let storage: WritableStorage

    /// A job's runs end, and a new name is a common way to run one again.
    init?(_ new: ServiceSpec, of old: ServiceSpec) {
        guard !new.isJob, !old.isJob, !new.isSidecar, let own = new.taskTemplate.containerSpec,
            let former = old.taskTemplate.containerSpec, own.command ?? [] == former.command ?? [],
            own.args ?? [] == former.args ?? [], let image = ImageReference(own.image ?? ""),
            image.repository == ImageReference(former.image ?? "")?.repository,
            let storage = new.firstStorage(alsoIn: old.exclusiveStorage)
        else { return nil }
        (self.new, self.old, self.storage) = (new.name, old.name, storage)
    }

    /// A service that an earlier deployment has made wait for the old one, whatever has been edited since.
    init?(_ new: ServiceSpec, waitingFor old: ServiceSpec) {
        guard let storage = new.firstStorage(alsoIn: old.writableStorage) else { return nil }
        (self.new, self.old, self.storage) = (new.name, old.name, storage)
    }

    func warning(canWait: Bool) -> String {
        let outcome: String =
            canWait
            ? "\(new) does not start until \(old) is gone"
            : "This swarm cannot make \(new) wait, so both will write to it at once, which can corrupt the data"
        let remedy: String =
            canWait
            ? "Deploy with --prune, or run `swarmctl service rm \(old)`. To run both, keep both in the file"
            : "Deploy with --prune, or first run `swarmctl service rm \(old)`"
        return "service \(new) looks like a rename of \(old), which is in no file but still has \(storage). "
            + "\(outcome). \(remedy)"
    }
}

extension StackSpecs {
    /// Makes each likely rename wait for its old service, and returns a warning for each that has to.
    ///
    /// A deployed service keeps what it waits for, so an unchanged file changes nothing. `prunes` says whether the old
    /// service is removed first anyway, and `canWait` whether the swarm knows `volume.wait-for`.
    package mutating func markRenames(over state: StackState, prunes: Bool, canWait: Bool) -> [String] {
        let inFile: Set<String> = Set(services.map(\.spec.name))
        let deployed: [String: Service] = state.servicesByName
        let left: [Service] = state.services.filter { service in
            !prunes && service.spec.labels?[StackLabel.namespace] == namespace && !inFile.contains(service.spec.name)
        }.sorted { ($0.createdAt, $0.spec.name) < ($1.createdAt, $1.spec.name) }
        var warnings: [String] = []
        for (index, spec) in services.map(\.spec).enumerated() {
            var names: [String]
            let renames: [LikelyRename]
            if let present = deployed[spec.name] {
                names = present.spec.awaitedServices.filter { !inFile.contains($0) }
                renames = left.filter { names.contains($0.spec.name) && $0.createdAt <= present.createdAt }
                    .compactMap { LikelyRename(spec, waitingFor: $0.spec) }
            } else {
                renames = left.compactMap { LikelyRename(spec, of: $0.spec) }
                names = canWait ? renames.map(\.old) : []
            }
            warnings += renames.map { $0.warning(canWait: canWait) }
            // The file's own names come first, and a value that is not valid stays, so that it is refused.
            let own: [String] = spec.awaitedServices
            names.removeAll(where: own.contains)
            guard !names.isEmpty, !own.isEmpty || spec.labels?[OldServiceWait.label] == nil else { continue }
            var labels: [String: String] = spec.labels ?? [:]
            labels[OldServiceWait.label] = (own + names).prefix(OldServiceWait.maximumCount).joined(separator: ",")
            services[index].spec.labels = labels
        }
        return warnings
    }
}
