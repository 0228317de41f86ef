import Foundation
import LogDrivers
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite(.timeLimit(.minutes(1))) struct ContainerMigrationTests {
    private let scratch: ScratchDirectory
    private let migration: ContainerMigration

    init() throws {
        scratch = try ScratchDirectory()
        migration = ContainerMigration(
            dataDirectory: scratch.path, runDirectory: scratch.path + "/run", logger: Logger(label: "test"))
    }

    /// Stores a container with the two log files of release 0.1, and returns the path of its log.
    private func store(_ id: String, driver: String = "json-file") throws -> String {
        var record = ContainerRecord(
            id: id, name: id, image: "i", imageID: "i", labels: [:], arguments: [], environment: [],
            stopSignal: "SIGTERM", createdAt: .zero, spec: ContainerSpec())
        record.logDriver = driver
        scratch.shell(
            "mkdir -p containers/\(id); cd containers/\(id); echo '1700000000000000001 1 F oldest' >log.1; "
                + "echo '1700000000000000002 2 F old' >log")
        let directory = scratch.path + "/containers/" + id
        try record.write(to: directory + "/record.json")
        return LogStore.preparePath(of: record, in: directory)
    }

    private func open(_ path: String, filesMax: Int = 10) -> LogFile {
        LogFile(path: path, format: .json(attributes: [:]), retention: LogRetention(bytesMax: 1000, filesMax: filesMax))
    }

    @Test(arguments: ["json-file", "local"])
    func `the files of release 0.1 become the oldest part of the log`(driver: String) async throws {
        let path = try store("c", driver: driver)
        scratch.shell("echo '1700000000000000003 1 F rotated' >\(path).1")
        LogFileTests.append(open(path), "new")
        for _ in 0..<2 { try migration.moveLogs() }
        let log = open(path)
        #expect(try await LogFileTests.read(log) == ["oldest", "old", "rotated", "new"])
        // A follower on another node took this position before the upgrade.
        var position = LogPosition(file: 1_700_000_000_000_000_001, offset: 31)
        let pieces = LogPieceTests.drain(log, from: &position, bytesMax: 100_000)
        #expect(pieces.flatMap(LogPieceTests.texts) == ["old", "rotated", "new"])
    }

    @Test func `an interrupted move goes on, and rotation discards the moved files first`() async throws {
        let path = try store("c")
        scratch.shell("mv containers/c/log \(path).100")
        try migration.moveLogs()
        let log = open(path, filesMax: 2)
        #expect(try await LogFileTests.read(log) == ["oldest", "old"])
        log.append(.stdout, (0..<20).map { Array(String($0).utf8)[...] }, false)
        #expect(scratch.shell("ls containers/c") == "c-json.log c-json.log.1 record.json")
    }

    @Test func `a keeper that rotates the log meanwhile overwrites no moved file`() async throws {
        let path = try store("c")
        let keeper = open(path)
        try migration.moveLogs()
        keeper.append(.stdout, (0..<40).map { Array(String($0).utf8)[...] }, false)
        #expect(try await LogFileTests.read(open(path)) == ["oldest", "old"] + (0..<40).map(String.init))
    }

    @Test func `a damaged record keeps its files, and holds up no other container`() throws {
        for id in ["a", "b", "c"] { _ = try store(id) }
        scratch.shell("echo damage >containers/b/record.json")
        #expect(throws: SwarmError.self) { try migration.moveLogs() }
        #expect(scratch.shell("ls containers/*/log*") == "containers/b/log containers/b/log.1")
    }
}
