import Foundation
import Logging
import SwarmCore
import Testing

@testable import SwarmDaemon

/// The check of the data directory that comes before swarmd writes anything.
@Suite final class StoredFormatsTests {
    private let directory = FileManager.default.temporaryDirectory.appending(path: "formats-\(UUID())")
    private var formats: StoredFormats { StoredFormats(dataDirectory: directory.path) }

    deinit { try? FileManager.default.removeItem(at: directory) }

    private func write(_ bytes: some Sequence<UInt8>, to name: String) throws {
        let file = directory.appending(path: name)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes).write(to: file)
    }

    private func content(of name: String, version: Int) -> [UInt8] {
        let record = #"{"other":[],"formatVersion":\#(version)}"#
        return switch name.split(separator: "/").last {
        case "format-version": Array("\(version)\n".utf8)
        case "networks.json": Array("[{},\(record)]".utf8)
        case "swarm-node.pem": Array("swarmd format version: \(version)\nanything".utf8)
        case "raft.db", "agent.db":
            Array("SQLite format 3".utf8) + repeatElement(0, count: 53) + [0x53, 0x57, UInt8(version), ~UInt8(version)]
        default: Array(record.utf8)
        }
    }

    @Test(arguments: [
        "format-version", "swarm/node.json", "swarm/certificates/swarm-node.pem", "swarm/raft.db", "swarm/agent.db",
        "networks.json", "containers/a/record.json", "volumes/a/volume.json", "volumes/a/opts.json",
        "plugin-volumes/a/volume.json", "log-buffers/a/envelope.json", "log-buffers/a/checkpoint.json",
    ])
    func `a newer file is refused with its path, both versions and the remedy`(name: String) throws {
        try write(content(of: name, version: DataFormat.current), to: name)
        try formats.check()
        try write(content(of: name, version: 40), to: name)
        let error = #expect(throws: SwarmError.self) { try self.formats.check() }
        #expect(
            error?.message
                == "cannot open \(directory.path)/\(name): a newer release of swarmd wrote it in format 40, and this "
                + "release reads formats up to \(DataFormat.current). It was left unchanged. Install the newer release "
                + "again")
    }

    @Test func `missing, unversioned and damaged files pass, and the directory gets its version`() throws {
        try formats.check()
        try write("{}".utf8, to: "swarm/node.json")
        try write("{".utf8, to: "containers/a/record.json")
        try write("no database".utf8, to: "swarm/raft.db")
        try formats.check()
        formats.stamp(logger: Logger(label: "test"))
        let version = try String(contentsOf: directory.appending(path: "format-version"), encoding: .utf8)
        #expect(version == "\(DataFormat.current)\n")
    }

    @Test func `a versioned record has its own keys beside the version`() throws {
        let bytes = try JSONEncoder().encode(Versioned(["count": 1]))
        #expect(
            try JSONDecoder().decode([String: Int].self, from: bytes) == [
                "count": 1, "formatVersion": DataFormat.current,
            ])
    }
}
