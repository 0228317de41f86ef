import SwarmCore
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
    }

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
    }

    package func allows(_ action: VolumeLossPolicy) -> Bool { policy == action && hold == nil }

    /// Whether the hold ends by itself as time passes.
    package var isTimed: Bool {
        switch hold {
        case .silence, .lease: true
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
        case .inReach, .choice, nil: nil
        }
    }

    /// The longest `reschedule.after` of the volume's writers, or the one that they had when its node fell silent.
    package static func delay(of volume: TrackedVolume, in store: ObjectStore) -> Duration? {
        delays(of: volume, in: store).compactMap(\.self).max()
    }

    /// What ``TrackedVolume/lossDelay`` should be.
    package static func delayToKeep(for volume: TrackedVolume, in store: ObjectStore) -> Int64? {
        guard let node = store.nodes[volume.node ?? ""], node.status.state != "ready" else { return nil }
        return delay(of: volume, in: store)?.wholeNanoseconds
    }

    /// Nil stands for the default, which is until the node is down.
    private static func delays(of volume: TrackedVolume, in store: ObjectStore) -> [Duration?] {
        let writers: [Duration?] = store.followers(ofVolume: volume.name).filter(\.mount.isWritable).map {
            store.services[$0.service]?.spec.options.rescheduleAfter
        }
        return (writers.isEmpty ? [nil] : writers) + (volume.lossDelay.map { [.nanoseconds($0)] } ?? [])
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
        return store.tasks(claiming: volume.name, on: volume.node ?? "").contains(where: \.mayHoldLease) ? .lease : nil
    }

    private static func waitForMembers(of volume: TrackedVolume, in store: ObjectStore) -> Hold? {
        for user in store.followers(ofVolume: volume.name) where user.mount.isWritable {
            guard let service = store.services[user.service] else { continue }
            let hasProbe: Bool = service.spec.options.hasPrimaryProbe
            let needsMajority: Bool = isMember(user, of: service, in: store)
            guard hasProbe || needsMajority else { continue }
            let others: [SwarmTask] = store.tasks(ofService: service.id).filter {
                $0.isServing && $0.slot != user.slot ?? $0.slot && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
            }
            if hasProbe, !others.contains(where: { $0.role == .primary }),
                !store.mutations.contains(.givesUpDataWithoutPrimary)
            {
                return .noPrimary(service.spec.name)
            }
            if needsMajority, UInt64(Set(others.map(\.slot)).count * 2) < service.spec.replicas,
                !store.mutations.contains(.givesUpDataWithoutMajority)
            {
                return .mostMembersOut(service.spec.name)
            }
        }
        return nil
    }

    /// Whether the volume is one of several that a service of a replicated database's stack has, one for each slot.
    private static func isMember(_ user: VolumeIndex.User, of service: Service, in store: ObjectStore) -> Bool {
        guard let slot = user.slot, let stack = service.spec.labels?[StackLabel.namespace],
            store.volumes.hasPrimary(inStack: stack)
        else { return false }
        return service.spec.replicas > 1 || store.volumes[user.mount.name(inSlot: slot == 1 ? 2 : 1)] != nil
    }
}
