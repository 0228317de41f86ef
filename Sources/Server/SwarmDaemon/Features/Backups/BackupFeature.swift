import ClusterSecurity
import EngineHTTP
import Reports
import SwarmCore

/// Backups of the swarm's state, on request and on a schedule, and their restoration.
struct BackupFeature: DaemonFeature {
    nonisolated static let settings: [DaemonSetting] = [
        DaemonSetting("backup-dir", .value("DIR"), "Write scheduled backups here while this node is a manager") {
            $0.backups.directory = $1.nonEmpty
        },
        DaemonSetting("backup-target", .value("NAME"), "Send scheduled backups to this backup target") {
            $0.backups.target = $1.nonEmpty
        },
        DaemonSetting("backup-passphrase-file", .value("FILE"), "File with the passphrase of scheduled backups") {
            $0.backups.passphraseFile = $1.nonEmpty
        },
        DaemonSetting(
            "backup-interval", .value("DURATION"), "Time between scheduled backups",
            default: GoDuration.format(BackupSettings().interval.wholeNanoseconds)
        ) {
            $0.backups.interval = try $1.duration()
            guard $0.backups.interval >= BackupSettings.intervalMin else { throw $1.invalid("at least 1s") }
        },
        DaemonSetting(
            "backup-keep", .value("COUNT"), "Number of scheduled backups to keep", default: "\(BackupSettings().keep)"
        ) {
            guard let count = Int($1.text), BackupSettings.keepRange.contains(count) else {
                throw $1.invalid("a number from 1 to \(BackupSettings.keepRange.upperBound)")
            }
            $0.backups.keep = count
        },
    ]

    let backups: Backups
    private let scheduled: ScheduledBackups
    private let uploads: SwarmBackupUploads
    private let takeover: TakeoverSearch

    nonisolated static func validate(_ configuration: DaemonConfiguration) throws(SwarmError) {
        try configuration.backups.validate()
    }

    init(_ node: NodeParts) {
        backups = Backups(node.context, node.driver, node.lifecycle)
        scheduled = ScheduledBackups(node.context.configuration.backups, backups, node.context)
        uploads = SwarmBackupUploads(node.context.configuration.backups, backups, node)
        takeover = TakeoverSearch(node.context, node.driver)
    }

    func tick() { takeover.tick() }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        BackupRoutes(backups, scheduled, uploads).add(to: &router)
    }

    func run(_ api: NodeAPI) async {
        async let sending: Void = uploads.run()
        await scheduled.run()
        await sending
    }

    func diagnose(_ state: inout DaemonState, _ api: NodeAPI) async -> [Finding] {
        state.backupError = scheduled.status.error ?? uploads.status?.error
        return []
    }
}

extension BackupSettings: FeatureSettings {}

extension DaemonConfiguration {
    var backups: BackupSettings {
        get { features[] }
        set { features[] = newValue }
    }
}
