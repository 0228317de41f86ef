import SwarmCore
package import SwarmModel

/// Decides which harm to data a change of services does. The rehearsal, the refusal and the warning all ask here.
package struct DataChange {
    /// Otherwise a stack that renames all its services would cost the square of its size.
    private static let maximumPredecessors: Int = 8

    let before: VolumeFacts
    let after: VolumeFacts
    let principal: Principal

    /// `after` has the changed services, and nothing of what the planner makes of them.
    package init(from before: VolumeFacts, to after: VolumeFacts, for principal: Principal) {
        self.before = before
        self.after = after
        self.principal = principal
    }

    /// It leaves out what the service's label accepts. `removed` has the services that end with the same change.
    package func harms(of new: Service, removed: [Service] = []) -> [DataHarm] {
        let old: Service? = before.store.services.named(new.spec.name)
        var found: [DataHarm] = []
        if let old, old.id != new.id || new.spec.mayHarmData(after: old.spec) {
            found = MountReplacement(from: old, to: new, in: self).harms
        } else if old == nil {
            let awaited: [Service] = new.spec.awaitedServices.compactMap(before.store.services.named)
            found = (removed + awaited).lazy.filter(new.canSucceed).prefix(Self.maximumPredecessors)
                .flatMap { MountReplacement(from: $0, to: new, in: self).harms }
            found += abandonedDatabases(of: new)
        } else {
            return []
        }
        var seen: Set<String> = Set(new.spec.givenUpData)
        return (found + VolumeSplit(old: old, new: new, change: self).harms).filter { seen.insert($0.key).inserted }
    }

    /// It is nil if the swarm has no record that tells. A caller learns nothing of another stack's volume.
    func isFilled(volume name: String) -> Bool? {
        guard let record = before.store.volumes[name] else { return nil }
        return principal.covers(stack: record.stack)
            && (record.hasData || record.isExternal || record.candidateNodes?.isEmpty == false)
    }

    /// Docker's client renames a service by a removal and a creation, and a removed stack is deployed again so too.
    private func abandonedDatabases(of new: Service) -> [DataHarm] {
        guard !new.spec.isJob, let server = Database(serverOf: new.spec.taskTemplate.containerSpec) else { return [] }
        let own: [DataLocation] = DataLocations(of: new).all.filter { WritableStorage($0.mount) != nil }
        let filled: [DataLocation] = own.filter { $0.volume.flatMap(isFilled(volume:)) == true }
        guard filled.isEmpty else { return filled.compactMap { misplacement(of: $0, among: own, in: new, server) } }
        let store: ObjectStore = before.store
        let writers = VolumeWriters(store)
        return store.volumes.all.compactMap { record in
            guard record.database == server, record.hasData, !record.isMissing, record.stack == new.stack,
                record.slot == nil || !server.isCache, record.member == nil,
                !after.store.volumes.users(of: record.name).contains(where: {
                    after.store.services.contains($0.service)
                }),
                !record.services.contains(where: { after.store.services.named($0).map { $0.id != new.id } == true })
            else { return nil }
            let isRenamed: Bool =
                new.stack != nil
                && record.node.map { writers.claiming(record.name, on: $0) }?
                    .contains { $0.serviceName != new.spec.name } == true
            guard isRenamed || record.slot == nil && record.services.last == new.spec.name else { return nil }
            let subject: String = record.slot.map { "the unnamed volume at \($0.path)" } ?? "volume \(record.name)"
            return DataHarm(
                service: new.spec.name, key: record.slot?.path ?? record.name,
                text: "service \(new.spec.name) would start without the database in \(subject) on \(record.hostname)",
                isGrave: true, source: record.name, replacement: own.first?.volume)
        }
    }

    /// A server would not find its files under a mistyped path.
    private func misplacement(of place: DataLocation, among all: [DataLocation], in new: Service, _ server: Database)
        -> DataHarm?
    {
        guard let record = place.volume.flatMap({ before.store.volumes[$0] }), record.database == server,
            let path = record.serverPath, let container = new.spec.taskTemplate.containerSpec,
            !container.mentions(place.mount.mountPoint)
        else { return nil }
        let directories: [String] = [path] + (container.dataDirectory.map { [$0] } ?? server.usualDirectories)
        guard !all.contains(where: { directories.contains($0.mount.mountPoint) }) else { return nil }
        return DataHarm(
            service: new.spec.name, key: record.name,
            text: "service \(new.spec.name) would start without the database in volume \(record.name), which it mounts "
                + "at \(place.mount.mountPoint) and not at \(path)",
            isGrave: true, source: record.name)
    }
}

extension Service {
    fileprivate var stack: String? { spec.labels?[StackLabel.namespace] }

    /// Whether a new service looks like the old one under another name.
    fileprivate func canSucceed(_ old: Service) -> Bool {
        guard stack == old.stack, spec.isJob == old.spec.isJob, let own = spec.taskTemplate.containerSpec,
            let former = old.spec.taskTemplate.containerSpec, let image = own.image.flatMap(ImageReference.init),
            image.repository == former.image.flatMap(ImageReference.init)?.repository
        else { return false }
        return own.command ?? [] == former.command ?? [] && own.args ?? [] == former.args ?? []
            || !Set(spec.writableStorage.map(\.target)).isDisjoint(with: old.spec.writableStorage.map(\.target))
    }
}
