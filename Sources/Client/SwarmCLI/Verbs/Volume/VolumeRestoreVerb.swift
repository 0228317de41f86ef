import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl volume restore`, of one volume or of a whole stack.
enum VolumeRestoreVerb {
    static let swarmFlag: Flag = Flag("swarm", .string, "ID of the swarm that made the snapshots, if several have")

    static let command: Command = Command(
        "restore", "Restore a volume, or all volumes of a stack, from a backup or an old copy",
        usage: "[OPTIONS] [VOLUME]",
        arguments: .atMost(1),
        flags: [
            VolumeDataVerbs.targetFlag, Flag("snapshot", .string, "ID of the snapshot (default: the latest)"),
            swarmFlag,
            Flag("copy", .string, "ID of an old copy to restore instead of a snapshot"),
            VolumeDataVerbs.nodeFlag("Node to restore it on (default: its own, or one that suits its services)"),
            Flag("as", .string, "Restore to a new volume of this name"),
            Flag("stack", .string, "Restore all volumes of this stack together"),
            Flag(
                "at", .string,
                "With --stack, use the last snapshots up to this time (e.g. \"2027-01-31T03:00:00Z\", \"12h\")"),
            VolumeDataVerbs.forceFlag,
        ] + VolumeDataVerbs.waitFlags
    ) { invocation in
        var body = VolumeRequest(node: invocation.flag("node"))
        (body.target, body.snapshot) = (invocation.flag("target"), invocation.flag("snapshot"))
        (body.copy, body.newName) = (invocation.flag("copy"), invocation.flag("as"))
        (body.swarm, body.time) = (invocation.flag("swarm"), invocation.flag("at"))
        if let stack = invocation.flag("stack") {
            guard invocation.arguments.isEmpty, body.snapshot == nil, body.copy == nil, body.newName == nil else {
                throw CommandFailure("--stack takes no volume, --snapshot, --copy or --as. Choose its moment with --at")
            }
            return try await restore(stack: stack, body, invocation)
        }
        guard invocation.arguments.count == 1 else {
            throw CommandFailure("\(invocation.path) needs a volume, or --stack")
        }
        guard body.time == nil else { throw CommandFailure("--at is for --stack. For one volume, use --snapshot") }
        if body.newName == nil {
            try VolumeDataVerbs.confirm(invocation) {
                "stop the tasks of volume \($0) and replace its data. The present data is kept as an old copy"
            }
        }
        try await VolumeDataVerbs.start("restore", body, invocation)
    }

    private static func restore(stack: String, _ body: VolumeRequest, _ invocation: Invocation) async throws {
        var shown: StackRestoreResponse?
        if VolumeDataVerbs.asks(invocation) {
            let plan: StackRestoreResponse = try await invocation.client.restoreStack(stack, body, ["dry-run": "1"])
            show(plan, invocation)
            shown = plan
            try VolumeDataVerbs.confirm(invocation) { _ in
                "stop the tasks of these volumes and replace their data. The present data is kept as old copies"
            }
        }
        let response: StackRestoreResponse = try await invocation.client.restoreStack(stack, body)
        if shown?.volumes.mapValues(\.snapshot) != response.volumes.mapValues(\.snapshot) { show(response, invocation) }
        let ids: [ObjectID] = response.volumes.sorted { $0.key < $1.key }.compactMap(\.value.operationID)
        guard !invocation.isOn("detach") else { return invocation.console.write(ids.printableLines) }
        try await VolumeOperationWait.run(ids, volume: response.volumes.keys.min() ?? "", invocation)
    }

    private static func show(_ response: StackRestoreResponse, _ invocation: Invocation) {
        let rows: [[String]] = response.volumes.sorted { $0.key < $1.key }.map { name, volume in
            [name, String(volume.snapshot?.prefix(8) ?? ""), volume.snapshotTime?.inWholeSeconds.description ?? ""]
        }
        if VolumeDataVerbs.asks(invocation) || !invocation.isOn("quiet") && !invocation.isOn("detach") {
            invocation.console.write(Table([["VOLUME", "SNAPSHOT", "TIME"]] + rows).text)
        }
        VolumeDataVerbs.warn(response.warnings, invocation)
    }
}
