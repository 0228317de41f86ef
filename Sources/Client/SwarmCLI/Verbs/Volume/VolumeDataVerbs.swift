import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// The verbs of `swarmctl volume` that concern a volume's data in the whole swarm.
enum VolumeDataVerbs {
    static let commands: [Command] =
        ([adopt, backup, cancel, discard, move, VolumeRestoreVerb.command, startEmpty, status] + SnapshotVerbs.commands)
        .map { $0.offering(.swarmVolume) }

    /// For `swarm init` and `swarm update`.
    static let lossFlag: Flag = Flag(
        "volume-on-loss", choice(among: VolumeLossPolicy.defaults.map(\.rawValue)),
        "What a task does if the node with its volume is lost (\"wait\", \"start-empty\")")

    static let usage: String = "[OPTIONS] VOLUME"
    static let forceFlag: Flag = Flag("force", short: "f", .bool, "Do not prompt for confirmation")
    static let targetFlag: Flag = Flag("target", .string, "Backup target (default: that of its service)")
    static let waitFlags: [Flag] = [
        Flag("detach", short: "d", .bool, "Print the operation's ID instead of waiting for its result"),
        Flag("quiet", short: "q", .bool, "Suppress progress output"),
    ]

    private static let status: Command = Command(
        "status", "Show where the swarm's volumes are, with their users, copies and backups",
        usage: "[OPTIONS] [VOLUME]", arguments: .atMost(1),
        flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display volume names")]
    ) { invocation in
        let list: VolumeStatusList = try await invocation.client.volumeStatus(invocation.arguments.first)
        let text = VolumeStatusText(now: Timestamp(nanoseconds: WallClock.nanoseconds))
        let (format, isQuiet): (String?, Bool) = (invocation.flag("format"), invocation.isOn("quiet"))
        invocation.console.write(try text.listing(list.volumes).render(format: format, quiet: isQuiet))
        if !invocation.arguments.isEmpty, format == nil, !isQuiet {
            for volume in list.volumes { invocation.console.write(text.details(of: volume)) }
        }
        let silent: [String] = list.silentNodes.map { "node \($0) did not respond: its sizes and copies are not shown" }
        let mounts: [MountVerdict] = list.volumes.flatMap { $0.mounts ?? [] }
        let risks: [String] = mounts.flatMap(\.warnings) + list.volumes.flatMap { $0.notes ?? [] }
        warn(silent + (format == nil && !isQuiet ? risks : []), invocation)
    }

    private static let move: Command = Command(
        "move", "Move a volume's data, and the tasks that use it, to another node", usage: usage,
        arguments: .exactly(1), flags: [nodeFlag("Node to move it to (required)")] + waitFlags
    ) { invocation in
        try await start("move", VolumeRequest(node: required("node", invocation)), invocation)
    }

    private static let backup: Command = Command(
        "backup", "Back up a volume to a target now", usage: usage, arguments: .exactly(1),
        flags: [
            targetFlag,
            Flag(
                "mode", choice(among: BackupMode.allCases.map(\.rawValue)),
                "How the backup becomes consistent (\"pause\", \"stop\", \"command\")"),
            Flag("command", .string, "Command to run in the task, whose output is the backup"),
            Flag("no-staging", .bool, "Need no room for a copy, but pause or stop the tasks while restic reads"),
        ] + waitFlags
    ) { invocation in
        var body = VolumeRequest()
        (body.target, body.mode) = (invocation.flag("target"), invocation.flag("mode"))
        body.command = invocation.flag("command")
        if invocation.isOn("no-staging") { body.staging = "false" }
        try await start("backup", body, invocation)
    }

    private static let startEmpty: Command = Command(
        "start-empty", "Give up a volume's data, so that its tasks start on an empty volume", usage: usage,
        arguments: .exactly(1),
        flags: [nodeFlag("Node for the new volume (default: the scheduler chooses)"), forceFlag]
    ) { invocation in
        try confirm(invocation) { "give up the data of volume \($0). Its tasks start on an empty volume" }
        try await change("start-empty", VolumeRequest(node: invocation.flag("node")), invocation)
    }

    private static let adopt: Command = Command(
        "adopt", "Make what a node has under a volume's name its current data", usage: usage, arguments: .exactly(1),
        flags: [nodeFlag("Node that has the data (required)"), forceFlag]
    ) { invocation in
        let node: String = try required("node", invocation)
        try confirm(invocation) { "replace the data of volume \($0) with what node \(node) has under that name" }
        try await change("adopt", VolumeRequest(node: node), invocation)
    }

    private static let cancel: Command = Command(
        "cancel", "End a volume's move, backup, restore or verification", usage: "VOLUME", arguments: .exactly(1)
    ) { invocation in
        try await change("cancel", VolumeRequest(), invocation)
    }

    private static let discard: Command = Command(
        "discard", "Delete an old copy of a volume", usage: usage, arguments: .exactly(1),
        flags: [Flag("copy", .string, "ID of the old copy (required)"), forceFlag]
    ) { invocation in
        let id: String = try required("copy", invocation)
        try confirm(invocation) { "delete old copy \(id) of volume \($0). That cannot be undone" }
        try await invocation.client.discardOldCopy(id, of: invocation.arguments[0])
        invocation.console.print(id)
    }

    /// Returns false if the flag is absent.
    @discardableResult
    static func applyLossFlag(_ invocation: Invocation) async throws(SwarmError) -> Bool {
        guard let policy = invocation.flag(lossFlag.name).flatMap(VolumeLossPolicy.init) else { return false }
        try await invocation.client.setVolumeLossPolicy(policy)
        return true
    }

    static func change(_ action: String, _ body: VolumeRequest, _ invocation: Invocation) async throws {
        warn(try await invocation.client.changeVolume(invocation.arguments[0], action, body).warnings, invocation)
        invocation.console.print(invocation.arguments[0])
    }

    static func start(_ action: String, _ body: VolumeRequest, _ invocation: Invocation) async throws {
        let response: VolumeResponse = try await invocation.client.changeVolume(invocation.arguments[0], action, body)
        warn(response.warnings, invocation)
        // The leader starts nothing if the volume is where it should be.
        guard let id = response.operationID else { return invocation.console.print(invocation.arguments[0]) }
        guard !invocation.isOn("detach") else { return invocation.console.print(id) }
        if let snapshot = response.snapshot, !invocation.isOn("quiet") {
            let time: String = response.snapshotTime.map { " from \($0)" } ?? ""
            invocation.console.print("Using snapshot \(snapshot.printable)\(time)")
        }
        try await VolumeOperationWait.run([id], volume: body.newName ?? invocation.arguments[0], invocation)
    }

    static func warn(_ warnings: [String], _ invocation: Invocation) {
        for warning in warnings { invocation.console.complain("Warning: \(warning.printable)") }
    }

    /// Scripts are not asked.
    static func asks(_ invocation: Invocation) -> Bool {
        invocation.console.isInputTerminal && invocation.console.isTerminal && !invocation.isOn("force")
    }

    /// `effect` gets the volume's name.
    static func confirm(_ invocation: Invocation, _ effect: (String) -> String) throws(CommandFailure) {
        guard asks(invocation) else { return }
        let console: Console = invocation.console
        let warning: String = "WARNING! This will \(effect(invocation.arguments.first ?? "").printable)."
        guard Confirmation.ask(warning + "\nAre you sure you want to continue?", console) else {
            throw CommandFailure("cancelled: nothing was changed")
        }
    }

    static func required(_ flag: String, _ invocation: Invocation) throws(CommandFailure) -> String {
        guard let value = invocation.flag(flag), !value.isEmpty else {
            throw CommandFailure(
                "\(invocation.path) needs --\(flag)\n\nRun '\(invocation.path) --help' for more information",
                status: CommandFailure.usageStatus)
        }
        return value
    }

    static func nodeFlag(_ usage: String) -> Flag { Flag("node", .string, usage).offering(.names(.node)) }

    private static func choice(among words: [String]) -> FlagKind {
        FlagKind("string") { text throws(SwarmError) in
            guard !words.contains(text) else { return }
            throw SwarmError(.invalidArgument, "use one of " + words.joined(separator: ", "))
        }
    }
}
