import Store
import SwarmCore
import SwarmModel

/// No plan gives up acknowledged writes without the owner's setting, before its time, or without another copy.
struct DataLossCheck {
    /// A node is silent for a while before the managers have agreed on it.
    private static let agreementNanoseconds: Int64 = 5_000_000_000

    /// By node, in virtual time.
    private var silentSince: [ObjectID: Int64] = [:]

    mutating func observe(_ store: ObjectStore, at now: Int64) {
        store.nodes.forEach { silentSince[$0.id] = $0.status.state == "ready" ? nil : silentSince[$0.id] ?? now }
    }

    func checkPlan(from before: ObjectStore, to after: ObjectStore, in world: World) throws(Violation) {
        for old in before.volumes.all where old.name.hasPrefix(VolumeWorkload.volumePrefix) {
            guard let policy = Self.policy(givingUp: old, from: before, to: after),
                world.volumes.check.hasKnownWrites(old)
            else { continue }
            let owners: [Service] = before.volumes.users(of: old.name)
                .filter { $0.mount.isWritable && $0.mount.hasOneSlot }.compactMap { before.services[$0.service] }
                .map { $0.spec.isSidecar ? before.partner(of: $0.spec) ?? $0 : $0 }
                .filter { !$0.spec.isOneOff && !old.separateServices.contains($0.spec.name) }
            for owner in owners {
                guard let objection = objection(of: owner, to: policy, for: old, in: before, world) else { continue }
                throw Violation(text: "the data of volume \(old.name) on \(old.hostname) is given up \(objection)")
            }
        }
    }

    /// Nil if the plan keeps the data, or only carries out an operation that has begun before.
    private static func policy(givingUp old: TrackedVolume, from before: ObjectStore, to after: ObjectStore)
        -> VolumeLossPolicy?
    {
        if let restore = after.volumes.activeOperation(on: old.name), restore.isAutomaticRestore {
            return before.volumes.operation(id: restore.id) == nil ? .restore : nil
        }
        let new: TrackedVolume? = after.volumes[old.name]
        guard new?.copy != old.copy else { return new?.node == old.node ? nil : .startEmpty }
        return after.volumes.operation(id: new?.copy.id ?? "")?.phase == .completed ? nil : .startEmpty
    }

    private func objection(
        of owner: Service, to policy: VolumeLossPolicy, for volume: TrackedVolume, in store: ObjectStore, _ world: World
    ) -> String? {
        let options: ServiceOptions = owner.spec.options
        guard options.volumeOnLoss ?? store.cluster?.lossPolicy == policy, !options.placementSticky else {
            return "without the setting of \(owner.spec.name)"
        }
        if let node = store.nodes[volume.node ?? ""], !node.status.hasLeft, !volume.isMissing {
            guard node.status.state != "ready" else { return "although its node answers" }
            let delay: Duration = options.rescheduleAfter ?? world.replacementDelay
            let silence: Int64 = world.now - (silentSince[node.id] ?? world.now)
            if silence + Self.agreementNanoseconds < delay.wholeNanoseconds {
                return "early, after \(silence / 1_000_000) ms"
            }
        }
        let serving: [SwarmTask] = store.tasks(ofService: owner.id).filter {
            $0.isServing && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        guard store.volumes.users(of: volume.name).contains(where: { $0.service == owner.id && $0.slot != nil }) else {
            return nil
        }
        if options.hasPrimaryProbe {
            return serving.contains(where: \.status.claimsPrimary) ? nil : "without a primary"
        }
        let stack: String? = owner.spec.labels?[StackLabel.namespace]
        let isBesideDatabase: Bool = store.services.sorted.contains {
            $0.spec.options.hasPrimaryProbe && stack != nil && $0.spec.labels?[StackLabel.namespace] == stack
        }
        let out: Int = Int(owner.spec.replicas) - Set(serving.map(\.slot)).count
        // A single task has no others to wait for.
        return isBesideDatabase && out > 1 && 2 * out > owner.spec.replicas ? "while most members are out" : nil
    }
}
