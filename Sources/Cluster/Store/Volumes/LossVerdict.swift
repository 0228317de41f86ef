package import SwarmCore
package import SwarmModel

/// Whether the swarm may give up a volume's data by itself now, for an empty start or an automatic restore.
///
/// It judges by the volume's node and that node's silence, never by a task, so replacing the tasks shortens no wait.
/// A user's `volume start-empty` or `volume restore` does not ask.
package struct LossVerdict: Equatable {
    /// What keeps the data.
    package enum Hold: Equatable {
        case inReach
        /// Until its node has been silent for this long, or is down.
        case silence(Duration?)
        /// Until the lease of a task that has the volume has ended.
        case lease
        /// No setting gives it up.
        case choice
        /// Until the named service has a primary that the member can copy.
        case noPrimary(String)
        /// Until half of the named service's members are back.
        case mostMembersOut(String)
        /// Until ``TrackedVolume/keptUntil``.
        case othersReturning
    }

    /// After an outage of most members, their nodes return one by one, and at first with the statuses from before.
    private static let returnAllowance: Duration = .seconds(60)

    /// What the volume's services ask for.
    package let policy: VolumeLossPolicy
    /// Nil if the policy applies now.
    package let hold: Hold?

    package init(of volume: TrackedVolume, in store: ObjectStore) {
        let restores: Bool = store.maximumBackupAge(ofVolume: volume.name) != nil
        policy = restores ? .restore : store.lossPolicy(ofVolume: volume.name)
        hold =
            Self.waitForNode(of: volume, restores: restores, in: store)
            ?? (policy == .wait ? .choice : Self.waitForMembers(of: volume, in: store))
            ?? (volume.keptUntil == nil ? nil : .othersReturning)
    }

    package func allows(_ action: VolumeLossPolicy) -> Bool { policy == action && hold == nil }

    /// Whether the hold ends by itself as time passes.
    package var isTimed: Bool {
        switch hold {
        case .silence, .lease, .othersReturning: true
        case .inReach, .choice, .noPrimary, .mostMembersOut, nil: false
        }
    }

    /// Says until when the data is kept; nil if nothing delays its policy. It is stored, so it has no time of day.
    package var text: String? {
        guard policy != .wait else { return nil }
        let action: String = policy == .restore ? "its newest backup is restored" : "it is given up"
        return switch hold {
        case .silence(let delay?):
            "\(action) once the node has been silent for \(GoDuration.format(delay.wholeNanoseconds))"
        case .silence(nil): "\(action) once the node is down"
        case .lease: "\(action) once the old task's lease has ended"
        case .noPrimary(let service): "it is kept while \(service) has no primary to copy from"
        case .mostMembersOut(let service): "it is kept while most members of \(service) are out"
        case .othersReturning: "\(action) once the other members have been back for a minute"
        case .inReach, .choice, nil: nil
        }
    }

    /// The longest `reschedule.after` of the volume's writers, or the one that they had when its node fell silent.
    package static func delay(of volume: TrackedVolume, in store: ObjectStore) -> Duration? {
        delays(of: volume, in: store).compactMap(\.self).max()
    }

    /// The record with what later verdicts must remember of the present outage.
    package static func noteOutage(of volume: TrackedVolume, in store: ObjectStore, at now: Timestamp) -> TrackedVolume
    {
        var record: TrackedVolume = volume
        record.lossDelay = nil
        record.keptUntil = nil
        guard let node = store.nodes[volume.node ?? ""], node.status.state != "ready" else { return record }
        record.lossDelay = delay(of: volume, in: store)?.wholeNanoseconds
        let hold: Hold? = LossVerdict(of: volume, in: store).hold
        if hold?.isForMembers == true, writers(of: volume, in: store).contains(where: { $0.areMostOut(in: store) }) {
            record.keptUntil = Timestamp(nanoseconds: .max)
        } else if let end = volume.keptUntil, end > now {
            record.keptUntil = min(end, now + returnAllowance)
        }
        return record
    }

    /// Nil stands for the default, which is until the node is down.
    private static func delays(of volume: TrackedVolume, in store: ObjectStore) -> [Duration?] {
        let asked: [Duration?] = writers(of: volume, in: store).map(\.service.spec.options.rescheduleAfter)
        return (asked.isEmpty ? [nil] : asked) + (volume.lossDelay.map { [.nanoseconds($0)] } ?? [])
    }

    private static func waitForNode(of volume: TrackedVolume, restores: Bool, in store: ObjectStore) -> Hold? {
        let node: Node? = store.nodes[volume.node ?? ""]
        let isReady: Bool = node?.status.state == "ready"
        guard !isReady || volume.isMissing else { return .inReach }
        // Removing a node says that it will not return.
        if let node, !volume.isMissing {
            let isEarly: Bool = store.mutations.contains(.givesUpDataEarly)
            let all: [Duration?] = isEarly ? [nil] : delays(of: volume, in: store)
            if let longest = all.compactMap(\.self).max(), node.status.expiredDelay ?? -1 < longest.wholeNanoseconds {
                return .silence(longest)
            }
            if node.status.state != "down", restores || all.contains(nil) { return .silence(nil) }
        }
        // A node that answers stops the tasks itself once their copy has been replaced.
        guard restores || !isReady else { return nil }
        return VolumeWriters(store).holders(of: volume).contains(where: \.mayHoldLease) ? .lease : nil
    }

    private static func waitForMembers(of volume: TrackedVolume, in store: ObjectStore) -> Hold? {
        for writer in writers(of: volume, in: store) {
            if writer.service.spec.options.hasPrimaryProbe, !store.mutations.contains(.givesUpDataWithoutPrimary),
                !writer.otherMembers(in: store).contains(where: { $0.role == .primary })
            {
                return .noPrimary(writer.service.spec.name)
            }
            if writer.isInDatabase(in: store), !store.mutations.contains(.givesUpDataWithoutMajority),
                writer.areMostOut(in: store)
            {
                return .mostMembersOut(writer.service.spec.name)
            }
        }
        return nil
    }

    private static func writers(of volume: TrackedVolume, in store: ObjectStore) -> [WritingSlot] {
        store.followers(ofVolume: volume.name).filter(\.mount.isWritable).compactMap { user in
            store.services[user.service].map { WritingSlot(service: $0, user: user) }
        }
    }
}

extension LossVerdict.Hold {
    fileprivate var isForMembers: Bool {
        switch self {
        case .noPrimary, .mostMembersOut: true
        case .inReach, .silence, .lease, .choice, .othersReturning: false
        }
    }
}

/// The slot of a service that writes to a volume.
private struct WritingSlot {
    let service: Service
    let user: VolumeIndex.User

    /// The other slots' tasks that serve on a node that the leader hears.
    func otherMembers(in store: ObjectStore) -> [SwarmTask] {
        store.tasks(ofService: service.id).filter {
            $0.isServing && $0.slot != user.slot ?? $0.slot && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
    }

    func areMostOut(in store: ObjectStore) -> Bool {
        UInt64(Set(otherMembers(in: store).map(\.slot)).count * 2) < service.spec.replicas
    }

    /// Whether it is one of several slots with a volume each, in a replicated database's stack.
    func isInDatabase(in store: ObjectStore) -> Bool {
        guard let slot = user.slot, let stack = service.spec.labels?[StackLabel.namespace],
            store.volumes.hasPrimary(inStack: stack)
        else { return false }
        // A service that has been scaled down to one still has the others' records.
        return service.spec.replicas > 1 || store.volumes[user.mount.name(inSlot: slot == 1 ? 2 : 1)] != nil
    }
}
