import APITypes
import ContainerdRuntime
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import VolumeEngines

@testable import SwarmDaemon

@Suite struct VolumeBackupTests {
    @Test func `a target's secrets can be replaced on request, but not its address`() async throws {
        try await DaemonRouter.with { api, _ in
            @NodeLoop func add(_ name: String, _ address: String, replaces: Bool = false) async throws {
                let target = BackupTarget(address: address, password: "sesame")
                let change = try BackupTargetRoutes.change(
                    to: CustomResourceSpec(name: name, target), target, replaces: replaces, in: await api.read())
                _ = try await api.submit(.resource(change), as: .daemon)
            }
            try await add("one", "rest:http://u:old@host/")
            await #expect(throws: SwarmError(.conflict, "")) { try await add("ONE", "rest:http://u:new@host/") }
            await #expect(throws: SwarmError(.invalidArgument, "")) { try await add("one", "/b", replaces: true) }
            try await add("one", "rest:http://u:new@host/", replaces: true)
            #expect(try SnapshotFinder.targetName(nil, for: "db", in: api.snapshot()) == "one")
            try await add("two", "/b")
            let store = try await api.read()
            #expect(throws: SwarmError(.invalidArgument, "")) {
                try SnapshotFinder.targetName(nil, for: "db", in: store)
            }
        }
    }

    @Test func `the list has the repository's snapshots and this target's failures, newest first`() {
        func failure(at nanoseconds: Int64, _ target: String) -> BackupResult {
            let time = Timestamp(nanoseconds: nanoseconds)
            var result = BackupResult(startedAt: time, endedAt: time, target: target, mode: .pause)
            result.error = "full"
            return result
        }
        let snapshot = ResticSnapshot(id: "ab", time: Timestamp(nanoseconds: 1), host: "old", tags: ["bytes=5"])
        let list = SnapshotListRoute.merged(
            [snapshot], [failure(at: 2, "one"), failure(at: 3, "two")], target: "one", swarm: "new")
        #expect(list.backups.map(\.id) == [nil, "ab"])
        #expect(list.backups.last?.otherSwarm == "old" && list.backups.last?.bytes == 5)
    }

    @Test func `a command fails by its status or by writing nothing`() {
        func failure(_ code: Int, hasOutput: Bool) -> String? {
            BackupUpload.failure(CommandResult(exitCode: code, output: "no\nrole\n"), in: "db.1", hasOutput: hasOutput)
                .flatMap { VolumeStepResult($0).error }
        }
        #expect(failure(0, hasOutput: true) == nil && failure(0, hasOutput: false) != nil)
        #expect(failure(2, hasOutput: true)?.hasSuffix("status 2, so nothing was saved: no role") == true)
    }
}
