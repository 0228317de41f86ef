package import APITypes
package import SwarmCore
package import SwarmModel

/// The routes for tracked volumes, which Docker Engine lacks.
extension EngineClient {
    /// A quick list has no sizes and no copies, so the manager need not ask every node.
    package func volumeStatus(_ name: String? = nil, quick: Bool = false) async throws(SwarmError) -> VolumeStatusList {
        var query: Query = quick ? ["quick": "1"] : [:]
        if let name { query.append("name", name) }
        return try await Self.supported { () throws(SwarmError) in try await get("/swarmd/volumes", query) }
    }

    /// `action` is the last part of the route, such as `move`.
    package func changeVolume(
        _ name: String, _ action: String, _ body: VolumeRequest, _ query: Query = [:]
    ) async throws(SwarmError) -> VolumeResponse {
        let path: String = "/swarmd/volumes/\(try Self.part(name, "volume name"))/\(action)"
        return try await Self.supported { () throws(SwarmError) in try Self.decode(await post(path, query, body: body))
        }
    }

    package func restoreStack(_ name: String, _ body: VolumeRequest, _ query: Query = [:]) async throws(SwarmError)
        -> StackRestoreResponse
    {
        let path: String = "/swarmd/volume-stacks/\(try Self.part(name, "stack name"))/restore"
        return try await Self.supported { () throws(SwarmError) in try Self.decode(await post(path, query, body: body))
        }
    }

    package func backupTargetContents(_ name: String) async throws(SwarmError) -> [BackupTargetContent] {
        let path: String = "/swarmd/backup-targets/\(try Self.part(name, "target name"))"
        return try await Self.supported { () throws(SwarmError) in try await get(path) }
    }

    /// The data that a node's removal, or else its drain, leaves behind. Empty if the daemon cannot tell.
    package func dataRisks(ofNode node: String, isRemoval: Bool) async -> [String] {
        let report: MountReport? = try? await get("/swarmd/mounts", isRemoval ? ["remove": node] : ["drain": node])
        return report?.warnings ?? []
    }

    package func discardOldCopy(_ id: String, of name: String) async throws(SwarmError) {
        let path: String = "/swarmd/volumes/\(try Self.part(name, "volume name"))/copies/\(try Self.part(id, "ID"))"
        _ = try await Self.supported { () throws(SwarmError) in try await bytes(.delete, path) }
    }

    package func volumeOperation(_ id: ObjectID) async throws(SwarmError) -> VolumeOperationStatus {
        try await get("/swarmd/volume-operations/" + id)
    }

    package func setVolumeLossPolicy(_ policy: VolumeLossPolicy) async throws(SwarmError) {
        _ = try await Self.supported { () throws(SwarmError) in
            try await post("/swarmd/volume-settings", body: VolumeSettingsBody(onLoss: policy))
        }
    }

    /// Text that would lead to another route is refused here.
    private static func part(_ text: String, _ what: String) throws(SwarmError) -> String {
        guard text.isEmpty || text.contains("/") else { return text }
        throw SwarmError(.invalidArgument, "invalid \(what) \(text.debugDescription)")
    }

    private static func supported<Answer>(
        _ send: () async throws(SwarmError) -> Answer
    ) async throws(SwarmError) -> Answer {
        do { return try await send() } catch {
            guard EngineRefusal.isUnknownRoute(error) else { throw error }
            throw SwarmError(
                .unimplemented, "this daemon cannot do that with volumes: connect to a current release of swarmd")
        }
    }
}
