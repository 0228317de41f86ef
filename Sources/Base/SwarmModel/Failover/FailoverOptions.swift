import SwarmCore

/// Which settings cannot be combined with `primary.*`, `fence.after` and `volume.on-loss=restore`.
package struct FailoverOptions {
    /// Whether it applies, the other setting, and the reason with its remedy.
    private typealias Conflict = (Bool, String, String)

    private let spec: ServiceSpec
    private let options: ServiceOptions

    package init(_ spec: ServiceSpec) { (self.spec, options) = (spec, spec.options) }

    var problems: [String] {
        (primaryProblems + fenceProblems + restoreProblems).map { ServiceOptionTable.prefix + $0 }
    }

    /// For settings that are safe, but do less than they seem to.
    package var warnings: [String] {
        var found: [String] = []
        let most: UInt64 = options.autoscaleMax ?? spec.replicas
        if let limit = options.disruptionMax, !spec.isGlobal, most > 0, limit >= most {
            found.append("disruption.max=\(limit) holds back no stop: set it below the number of replicas")
        }
        guard let lease = options.fenceAfter else { return found }
        if lease < Lease.advisedMinimum {
            found.append("with fence.after below 15s, an election or a restart of swarmd can kill the tasks")
        }
        if let delay = options.rescheduleAfter, delay < lease {
            found.append(
                "reschedule.after is shorter than fence.after: a task is replaced only once its lease has ended")
        }
        if options.volumeOnLoss == .restore, options.backupSchedule == nil {
            found.append("volume.on-loss=restore needs a recent backup, and the service has no backup.schedule")
        }
        return found
    }

    private var primaryProblems: [String] {
        guard options.hasPrimaryProbe else {
            let others: [(String, Bool)] = [
                ("hand-over", options.primaryHandOver != nil), ("interval", options.primaryInterval != nil),
            ]
            return others.filter(\.1).map { "primary.\($0.0) needs a probe: set primary.http or primary.cmd too" }
        }
        let oneAtATime: String = "members are replaced one at a time. Set it to 1"
        let conflicts: [Conflict] = [
            (spec.update.parallelism != 1, "the update parallelism \(spec.update.parallelism)", oneAtATime),
            (spec.rollback.parallelism != 1, "the rollback parallelism \(spec.rollback.parallelism)", oneAtATime),
            (options.lbPolicy != .roundRobin, "lb.policy", "only one task gets traffic. Remove lb.policy"),
            (!options.failover.isEmpty, "failover", "writes would go to another swarm's database. Remove failover"),
            (
                options.backupSchedule != nil && options.effectiveBackupMode != .command,
                "backup.mode=\(options.effectiveBackupMode.rawValue)",
                "interrupting the primary can cause a failover. Set backup.command"
            ),
        ]
        return Self.describe(overlaps + conflicts, of: options.primaryHTTP == nil ? "primary.cmd" : "primary.http")
    }

    private var fenceProblems: [String] {
        guard let lease = options.fenceAfter else { return [] }
        guard lease >= Lease.minimum else { return ["fence.after is too short to be renewed in time: use 5s or more"] }
        let conflicts: [Conflict] = [
            (spec.isJob, "a job's mode", "only a replicated service has slots to guard. Remove fence.after"),
            (spec.isGlobal, "the global mode", "its tasks have no successor on another node. Remove fence.after"),
            (options.rebalance, "rebalance", "a move runs two tasks in one slot. Remove rebalance"),
        ]
        return Self.describe(overlaps + conflicts, of: "fence.after")
    }

    private var restoreProblems: [String] {
        let key: String = "volume.on-loss=restore"
        guard options.volumeOnLoss == .restore else {
            return options.volumeMaxAge == nil ? [] : ["volume.max-age applies only to \(key): set that, or remove it"]
        }
        let needs: [(Bool, String)] = [
            (options.fenceAfter == nil, "fence.after: the old task could go on writing beside the restored one"),
            (options.volumeMaxAge == nil, "volume.max-age: it limits how many changes a restore may lose"),
            (!spec.hasTrackableVolume, "a named local volume with one writing slot: there is nothing else to restore"),
        ]
        let conflicts: [Conflict] = [
            (options.placementSticky, "placement.sticky", "a sticky slot never leaves its node. Remove one of them"),
            (options.hasPrimaryProbe, "primary.*", "a member should copy the primary's data. Use start-empty"),
            (options.effectiveBackupMode == .command, "backup.mode=command", "no task can start on a dump. Use pause"),
        ]
        return needs.filter(\.0).map { "\(key) needs \($0.1)" } + Self.describe(conflicts, of: key)
    }

    /// The settings by which a slot has no task, or two.
    private var overlaps: [Conflict] {
        let twice: String = "it runs two tasks in one slot. "
        return [
            (spec.isExternal, "external.addresses", "such a service has no tasks. Remove one of them"),
            (!options.canarySteps.isEmpty, "canary.steps", twice + "Remove canary.steps"),
            (spec.startsFirst, "the update order start-first", twice + "Use stop-first"),
            (spec.startsFirst(under: spec.rollback), "the rollback order start-first", twice + "Use stop-first"),
        ]
    }

    private static func describe(_ conflicts: [Conflict], of key: String) -> [String] {
        conflicts.filter(\.0).map { "\(key) cannot be used with \($0.1): \($0.2)" }
    }
}
