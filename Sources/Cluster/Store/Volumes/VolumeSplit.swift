import SwarmCore
import SwarmModel

/// Finds the volumes with data of which a changed service would get a separate copy on each node.
struct VolumeSplit {
    let old: Service?
    let new: Service
    let change: DataChange

    var harms: [DataHarm] {
        guard !new.spec.isJob, !new.spec.isSidecar else { return [] }
        return change.after.store.volumes.mounts(of: new.id).filter { $0.isWritable && $0.sidecar == nil }
            .compactMap { $0.isPerSlot ? $0.namedVolume : $0.name(inSlot: 1) }.compactMap(harm(to:))
    }

    private func harm(to name: String) -> DataHarm? {
        let before: ObjectStore = change.before.store
        let after: ObjectStore = change.after.store
        guard let record = before.volumes[name], record.hasData, !record.isExternal, !before.volumes.isPerNode(name),
            change.principal.covers(stack: record.stack),
            !after.follows(new, volume: name) || after.isKeptApart(new, from: record),
            new.volumeSharing == .never || change.after.nodes(suiting: new).contains(where: { $0 != record.node })
        else { return nil }
        let wasUser: Bool = old.map { !before.volumes.users(of: name, in: $0.id).isEmpty } ?? false
        let wasFollower: Bool = old.map { before.follows($0, volume: name) } ?? false
        guard wasFollower || !wasUser else { return nil }
        let other: Service? = change.before.backups.followers(ofVolume: name).lazy
            .compactMap { after.services[$0.service] }
            .first { $0.id != new.id && after.volumes.users(of: name, in: $0.id).isEmpty == false }
        guard other != nil || wasFollower && leavesReplicasEmpty(record) else { return nil }
        let user: String? = other.map { service in
            let isVisible: Bool = change.principal.covers(stack: service.spec.labels?[StackLabel.namespace])
            return ", and that \(isVisible ? "service \(service.spec.name)" : "another service") uses"
        }
        let cause: String = new.spec.settingForSpreading.map { " by \($0)" } ?? ""
        return DataHarm(
            service: new.spec.name, key: name,
            text: "service \(new.spec.name) would split volume \(name)\(cause): its tasks on other nodes start without "
                + "the data that is on \(record.hostname)\(user ?? "")",
            isGrave: other != nil, source: name)
    }

    /// A service that has asked to be spread before, or is a cluster, expects its further replicas to begin empty.
    private func leavesReplicasEmpty(_ record: TrackedVolume) -> Bool {
        guard old?.spec.settingForSpreading == nil else { return false }
        return new.spec.settingForSpreading != nil
            || record.database ?? Database(serverOf: new.spec.taskTemplate.containerSpec) != nil
    }
}
