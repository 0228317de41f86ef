import SwarmCore
import SwarmModel

/// Finds the paths at which a service has data, and its next version or its successor would find none.
struct MountReplacement {
    private let old: Service
    private let new: Service
    private let change: DataChange
    private let former: DataLocations
    private let present: DataLocations
    private let startedTasks: [SwarmTask]
    private var before: ObjectStore { change.before.store }
    private var after: ObjectStore { change.after.store }

    init(from old: Service, to new: Service, in change: DataChange) {
        self.old = old
        self.new = new
        self.change = change
        former = DataLocations(of: old)
        present = DataLocations(of: new)
        startedTasks = change.before.store.tasks(ofService: old.id).filter {
            $0.runningSince != nil || $0.status.startedContainer != nil
        }
    }

    var harms: [DataHarm] {
        let verdicts: [MountVerdict] = MountJudge(old, change.before).verdicts()
        // Until a node has reported where the server keeps its files, they can be in any of its mounts.
        let server: Database? =
            old.spec.isJob || verdicts.contains { $0.database != nil }
            ? nil : Database(serverOf: old.spec.taskTemplate.containerSpec)
        return verdicts.filter { $0.holdsData && !ContainerPath.isTemporary($0.path) }.compactMap { verdict in
            let database: Database? = verdict.database ?? server
            if let moved = harm(toDirectoryIn: verdict) { return moved }
            guard verdict.kind != .image, let place = former.location(of: verdict.path) else {
                return harm(toUnnamed: verdict, of: database)
            }
            return harm(to: verdict, at: place, of: database)
        }
    }

    /// A setting or another version of the image may send a server to a directory without its files.
    private func harm(toDirectoryIn verdict: MountVerdict) -> DataHarm? {
        guard let database = verdict.database, verdict.hasData == true, !old.spec.isJob, old.spec.name == new.spec.name,
            let from = old.spec.taskTemplate.containerSpec, let to = new.spec.taskTemplate.containerSpec,
            from.dataDirectory != to.dataDirectory, Database(serverOf: to) == database
        else { return nil }
        // A spec that shows no directory has the image's, which is known only if the mount is right there.
        let usual: String? = database.usualDirectories.first { $0 == verdict.path }
        guard let left = from.dataDirectory ?? usual, let next = to.dataDirectory ?? usual,
            from.keeps(left, at: verdict.path), left != next
        else { return nil }
        let place: DataLocation? = former.location(of: left)
        let earlier: [TaskSpec] = startedTasks.map(\.spec) + [old.previousSpec?.taskTemplate].compactMap(\.self)
        let isReturn: Bool = earlier.contains { $0.containerSpec?.dataDirectory == to.dataDirectory }
        let target: DataLocation? = present.location(of: next)
        guard !isReturn, place.flatMap({ target?.isSame(as: $0) }) != true,
            target?.volume == place?.volume || target.map(isFilled) != true
        else { return nil }
        return DataHarm(
            service: new.spec.name, key: place?.key ?? verdict.path,
            text: "service \(new.spec.name) would start an empty database in \(next), while its data is in \(left)",
            isGrave: !database.isCache)
    }

    private func harm(toUnnamed verdict: MountVerdict, of database: Database?) -> DataHarm? {
        guard !old.spec.isJob, verdict.hasData == true || database != nil && hasSilentWriter else { return nil }
        let next: DataLocation? = present.location(of: verdict.path)
        let isKept: Bool =
            if let next {
                former.location(of: verdict.path)?.isSame(as: next) == true
            } else {
                present.mount(around: verdict.path)?.type != "tmpfs"
                    || former.mount(around: verdict.path)?.type == "tmpfs"
            }
        guard !isKept || old.id != new.id, next.map(isFilled) != true else { return nil }
        let owner: String = old.id == new.id ? "" : " of the removed service \(old.spec.name)"
        return DataHarm(
            service: new.spec.name, key: verdict.path,
            text: "service \(new.spec.name) would start without the data of \(verdict.subject)\(owner)"
                + (next.map { ", because \($0.subject) takes its place" } ?? "") + ". That data is kept as an old copy",
            isGrave: database?.isCache == false, replacement: next?.volume)
    }

    private func harm(to verdict: MountVerdict, at place: DataLocation, of database: Database?) -> DataHarm? {
        guard hasData(verdict, at: place) else { return nil }
        let next: DataLocation? = present.location(of: verdict.path)
        // The volume's data does not show that another of its folders has any.
        let isOtherFolder: Bool = place.volume != nil && next?.volume == place.volume
        guard next?.isSame(as: place) != true, next.map(isOtherFolder ? wasUsed : isFilled) != true,
            !goesOn(place, at: verdict.path, of: database)
        else { return nil }
        let successor: String? = isOtherFolder ? "another of its folders" : next?.subject
        let effect: String =
            successor.map { "\($0) takes the place of \(place.subject) at \(verdict.path), and no data is copied" }
            ?? "the new tasks do not have \(place.subject) at \(verdict.path)"
        return DataHarm(
            service: new.spec.name, key: place.key,
            text: "service \(new.spec.name): \(effect). The data stays in \(place.subject)", isGrave: database != nil,
            source: place.mount.source == place.volume ? place.volume : nil,
            replacement: isOtherFolder ? nil : next?.volume)
    }

    /// Whether the data is still in use, at another path or by another service.
    private func goesOn(_ place: DataLocation, at path: String, of database: Database?) -> Bool {
        let isDropped: Bool = present.mount(around: path)?.mountPoint != path
        let isInOtherUse: Bool =
            place.volume.map { after.volumes.users(of: $0).contains { $0.service != new.id } } == true
        // Only a mount at the same path shows that a new service is meant to succeed the old one.
        if old.spec.name != new.spec.name { return isDropped || isInOtherUse }
        guard let moved = present.all.first(where: place.isSame) else {
            return isDropped && isInOtherUse && database == nil
        }
        let from: ContainerSpec? = old.spec.taskTemplate.containerSpec
        let to: ContainerSpec? = new.spec.taskTemplate.containerSpec
        // The program can be told of the new path.
        if to?.mentions(moved.mount.mountPoint) == true, moved.mount.mountPoint != path,
            from?.mentions(moved.mount.mountPoint) != true
        {
            return true
        }
        guard let database else {
            return from?.canonical.image != to?.canonical.image || from?.canonical.configs != to?.canonical.configs
                || former.location(of: moved.mount.mountPoint)?.isSame(as: place) == true
        }
        // Another maker's image has its own directory.
        return Database.repository(of: from?.image) != Database.repository(of: to?.image)
            && database.usualDirectories.contains(where: moved.mount.contains)
    }

    private func hasData(_ verdict: MountVerdict, at place: DataLocation) -> Bool {
        if let record = place.volume.flatMap({ before.volumes[$0] }), record.hasData { return true }
        if verdict.hasData == true { return place.volume != nil || place.mount.hostFolder != nil }
        // No node watches a file server for writes.
        if place.mount.hostFolder != nil, verdict.fate != .shared { return hasSilentWriter }
        return (place.volume != nil || place.mount.hostFolder != nil) && startedTasks.contains(where: hasPresentMounts)
    }

    /// Whether a task has run on a node of release 0.5, which does not report what it writes.
    private var hasSilentWriter: Bool {
        startedTasks.contains { task in
            hasPresentMounts(task) && task.nodeID.flatMap { before.nodes[$0] }?.description.isOfNewestLevel == false
        }
    }

    private func hasPresentMounts(_ task: SwarmTask) -> Bool {
        task.spec.hasSameMounts(as: old.spec.taskTemplate)
    }

    /// Whether the swarm knows of data there, or the service returns to it.
    private func isFilled(_ place: DataLocation) -> Bool {
        place.volume.flatMap(change.isFilled(volume:)) ?? wasUsed(place)
    }

    private func wasUsed(_ place: DataLocation) -> Bool {
        var seen: Set<[Mount]?> = []
        let templates: [TaskSpec] = startedTasks.map(\.spec) + [old.previousSpec?.taskTemplate].compactMap(\.self)
        return templates.contains { template in
            seen.insert(template.containerSpec?.mounts).inserted
                && DataLocations(of: old, in: template).all.contains(where: place.isSame)
        }
    }
}
