import APITypes
import SwarmClient
import SwarmCore

/// The verbs of `swarmctl volume` that verify snapshots, and that decide which of them stay.
enum SnapshotVerbs {
    static let commands: [Command] = [
        verify, confirmRetention, verb("pin", "Keep a snapshot whatever the retention says"),
        verb("unpin", "Let the retention remove a pinned snapshot again"),
        verb("forget", "Delete a snapshot from its target", isFinal: true),
    ]

    private static let verify: Command = Command(
        "verify", "Restore a snapshot to a scratch volume, and check that the service's image runs on it",
        usage: VolumeDataVerbs.usage, arguments: .exactly(1),
        flags: [
            VolumeDataVerbs.targetFlag, Flag("snapshot", .string, "ID of the snapshot (default: the latest)"),
            VolumeRestoreVerb.swarmFlag, VolumeDataVerbs.nodeFlag("Node to run it on (default: the volume's own)"),
            Flag("command", .string, "Command that must pass in the container, in place of its health check"),
            Flag("timeout", .string, "How long the check has to pass (default: backup.verify-timeout, 5m)"),
        ] + VolumeDataVerbs.waitFlags
    ) { invocation in
        var body = VolumeRequest(node: invocation.flag("node"))
        (body.target, body.snapshot) = (invocation.flag("target"), invocation.flag("snapshot"))
        (body.command, body.timeout) = (invocation.flag("command"), invocation.flag("timeout"))
        body.swarm = invocation.flag("swarm")
        try await VolumeDataVerbs.start("verify", body, invocation)
    }

    private static let confirmRetention: Command = Command(
        "confirm-retention", "Let a shorter backup.keep remove a volume's snapshots", usage: VolumeDataVerbs.usage,
        arguments: .exactly(1), flags: [VolumeDataVerbs.forceFlag]
    ) { invocation in
        if VolumeDataVerbs.asks(invocation) {
            let preview: VolumeResponse = try await invocation.client.changeVolume(
                invocation.arguments[0], "confirm-retention", VolumeRequest(), ["dry-run": "1"])
            VolumeDataVerbs.warn(preview.warnings, invocation)
            try VolumeDataVerbs.confirm(invocation) { "let the next backup of volume \($0) delete those snapshots" }
        }
        try await VolumeDataVerbs.change("confirm-retention", VolumeRequest(), invocation)
    }

    private static func verb(_ name: String, _ summary: String, isFinal: Bool = false) -> Command {
        Command(
            name, summary, usage: VolumeDataVerbs.usage, arguments: .exactly(1),
            flags: [VolumeDataVerbs.targetFlag, Flag("snapshot", .string, "ID of the snapshot (required)")]
                + (isFinal ? [VolumeDataVerbs.forceFlag] : [])
        ) { invocation in
            var body = VolumeRequest()
            let id: String = try VolumeDataVerbs.required("snapshot", invocation)
            (body.target, body.snapshot) = (invocation.flag("target"), id)
            if isFinal {
                try VolumeDataVerbs.confirm(invocation) {
                    "delete snapshot \(id) of volume \($0). That cannot be undone"
                }
            }
            let response: VolumeResponse = try await invocation.client.changeVolume(invocation.arguments[0], name, body)
            invocation.console.print(String((response.snapshot ?? id).prefix(8)))
        }
    }
}
