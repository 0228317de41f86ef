import Archives
import FoundationEssentials
import SwarmCore
import Testing

@testable import SwarmCLI

struct TarSinkTests {
    @Test(arguments: [("new", "new"), ("ne", "old"), ("", "old")])
    func `a file replaces the destination only when it is complete`(received: String, expected: String) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appendingPathComponent("file")
        try Data("old".utf8).write(to: file)
        var entry = TarEntry(name: "file", kind: .file)
        (entry.sizeBytes, entry.mode) = (3, 0o644)
        var sink = TarSink(into: folder.path, as: nil, keepsOwners: false)
        try sink.receive(.entry(entry))
        try sink.receive(.data(Array(received.utf8)))
        sink.finish()
        #expect(try Data(contentsOf: file) == Data(expected.utf8))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["file"])
    }
}
