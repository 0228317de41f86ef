import Foundation
import Logging
import SwarmCore
import Testing

@testable import SwarmDaemon

/// The steps together. Their modules test the conversions, and interruptions inside them.
@Suite final class NodeMigrationTests {
    private static let allTables = "iptables-nft\nip6tables-nft\niptables-legacy\nip6tables-legacy\n"

    private let directory = FileManager.default.temporaryDirectory.appending(path: "migration-\(UUID())")
    private var migration: NodeMigration {
        NodeMigration(
            dataDirectory: directory.path, runDirectory: directory.path + "/run", logger: Logger(label: "test"))
    }

    deinit { try? FileManager.default.removeItem(at: directory) }

    private func write(_ text: String, to name: String) throws {
        let file = directory.appending(path: name)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    private func text(of name: String) -> String? {
        try? String(contentsOf: directory.appending(path: name), encoding: .utf8)
    }

    private func storeOldFiles() throws {
        let record = """
            {"id":"c","name":"n","image":"i","imageID":"i","labels":{},"arguments":[],"environment":[],\
            "stopSignal":"SIGTERM","createdAt":"2025-01-01T00:00:00Z","oomKilled":false,"spec":{"Image":"i"},\
            "anonymousVolumes":[],"logDriver":"json-file"}
            """
        try write(record, to: "containers/c/record.json")
        try write("line", to: "containers/c/log")
        try write("{}", to: "swarm/node.json")
    }

    @Test func `the next start completes a migration that was interrupted after any step`() throws {
        for count in 0...migration.steps.count {
            try? FileManager.default.removeItem(at: directory)
            try storeOldFiles()
            for step in migration.steps.prefix(count) { try step.run() }
            for step in migration.steps { try step.run() }
            #expect(text(of: "docker-user-held") == Self.allTables)
            #expect(text(of: "containers/c/log") == nil && text(of: "containers/c/c-json.log.100") == "line")
        }
    }

    @Test func `a step that fails stops no other, and is repeated`() throws {
        try storeOldFiles()
        try write("", to: "docker-user-held.new/obstacle")
        migration.run()
        #expect(text(of: "docker-user-held") == nil && text(of: "containers/c/c-json.log.100") == "line")
        try FileManager.default.removeItem(at: directory.appending(path: "docker-user-held.new"))
        migration.run()
        #expect(text(of: "docker-user-held") == Self.allTables)
    }

    @Test(arguments: ["format-version", "swarm/node.json", "containers/c/hosts"])
    func `only a directory that was used before holds the tables, and only once`(name: String) throws {
        try write("3", to: name)
        migration.run()
        #expect(text(of: "docker-user-held") == Self.allTables)
        try write("iptables-nft\n", to: "docker-user-held")
        migration.run()
        #expect(text(of: "docker-user-held") == "iptables-nft\n")
    }

    @Test func `a new directory holds no table, and a missing one is not created`() throws {
        for step in migration.steps { try step.run() }
        #expect(!FileManager.default.fileExists(atPath: directory.path))
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        migration.run()
        #expect(text(of: "docker-user-held") == "")
    }
}
