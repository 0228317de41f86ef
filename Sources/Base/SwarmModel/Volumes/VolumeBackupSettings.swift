import SwarmCore

/// How a backup gets a consistent state.
package enum BackupMode: String, Sendable, Codable, CaseIterable {
    /// The writers are frozen for the final pass, so the data is as after a power failure.
    case pause
    /// The tasks are stopped for the final pass.
    case stop
    /// A command runs in the task, and its output is saved.
    case command
}

/// The value of `backup.keep`, such as `7d,4w`: the newest snapshot of each of so many periods stays.
package struct BackupRetention: Sendable, Hashable, CodableAsText {
    package enum Period: String, Sendable, CaseIterable {
        /// A number without a unit counts snapshots.
        case last = ""
        case hourly = "h"
        case daily = "d"
        case weekly = "w"
        case monthly = "m"
        case yearly = "y"
    }

    package private(set) var counts: [Period: Int] = [:]

    package init?(_ text: String) {
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let item: Substring = part.drop(while: \.isWhitespace)
            let digits: Substring = item.prefix(while: \.isNumber)
            guard let count = Int(digits), (1...10_000).contains(count),
                let period = Period(rawValue: String(item.dropFirst(digits.count))),
                counts.updateValue(count, forKey: period) == nil
            else { return nil }
        }
    }

    /// Keeps what either keeps.
    package func union(_ other: BackupRetention) -> BackupRetention {
        var both: BackupRetention = self
        both.counts.merge(other.counts) { max($0, $1) }
        return both
    }

    package var description: String {
        Period.allCases.compactMap { period in counts[period].map { "\($0)\(period.rawValue)" } }.joined(separator: ",")
    }
}

/// What one backup does.
package struct VolumeBackupSettings: Sendable, Equatable, Codable {
    /// A ``BackupTarget``'s name.
    package var target: String
    package var mode: BackupMode
    /// For the mode `command`: a shell command, and the service in whose task it runs.
    package var command: String?
    package var service: ObjectID?
    /// Nil if an earlier release began the backup, which then removes nothing.
    package var series: BackupSeries?
    /// By volume, for those whose series has extra backups.
    package var extras: [String: ExtraBackups]?
    /// The service has a `primary.*` probe, so the dump stands for all its members.
    package var isOfMember: Bool?
    /// False if restic reads the volumes themselves.
    package var usesStaging: Bool?
    /// The backup fails instead of freezing the writers for longer.
    package var maximumPauseNanoseconds: Int64

    /// The settings of a service's labels, or the defaults.
    package init(target: String, service: Service?, isScheduled: Bool) {
        let options = ServiceOptions(labels: service?.spec.labels)
        (self.target, self.service, usesStaging) = (target, service?.id, options.backupStaging)
        (mode, command) = (options.effectiveBackupMode, options.backupCommand)
        series = BackupSeries(service: service?.spec.name ?? "", isScheduled: isScheduled, target: target)
        isOfMember = options.hasPrimaryProbe ? true : nil
        maximumPauseNanoseconds = options.backupMaxPause.wholeNanoseconds
    }

    /// One reason for each `backup.*` label that the service cannot have, with its remedy.
    static func problems(of spec: ServiceSpec) -> [String] {
        let (options, prefix): (ServiceOptions, String) = (spec.options, ServiceOptionTable.prefix + "backup.")
        guard let first = options.labels?.keys.filter({ $0.hasPrefix(prefix) }).min() else { return [] }
        var problems: [String] = []
        if options.backupTarget == nil { problems.append("\(first) needs a target: set \(prefix)target too") }
        if options.effectiveBackupMode == .command, options.backupCommand == nil {
            problems.append("\(prefix)mode is command: set \(prefix)command too")
        }
        if options.effectiveBackupMode != .command, options.backupCommand != nil {
            problems.append("\(prefix)command runs only in the mode command: remove it, or \(prefix)mode")
        }
        if options.effectiveBackupMode == .command, options.backupVerify != nil, options.backupVerifyCommand == nil {
            problems.append(
                "\(prefix)verify cannot load a dump by itself: set \(prefix)verify-command to a command that loads "
                    + "\(VolumeVerification.dumpDirectory)/dump")
        }
        return problems
    }
}

extension ServiceOptions {
    package var effectiveBackupMode: BackupMode { self.backupMode ?? (self.backupCommand == nil ? .pause : .command) }
}

extension ServiceSpec {
    package var hasTrackableVolume: Bool {
        let staysTogether: Bool = settingForSpreading == nil && !isSidecar
        return writableStorage.contains {
            $0.kind == .volume && $0.isLocal && ($0.access == .single || $0.access == .perSlot || staysTogether)
        }
    }
}
