import Archives
import Foundation
import Ports
import SwarmCore
import Testing

@testable import ContainerdRuntime

@Suite(.enabled(if: getuid() == 0, "needs root")) final class ContainerTreeTests {
    private let folder = NSTemporaryDirectory() + "/tree-" + UUID().uuidString

    init() throws { try Shell.run("mkdir -p \(folder)/root/to \(folder)/outside") }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func write(_ entries: [TarEntry], owner: TreeWriter.Owner? = nil) async throws {
        let (archive, input) = AsyncThrowingStream<[UInt8], any Error>.makeStream()
        input.yield(try entries.flatMap(TarEncoder.header) + TarEncoder.end)
        input.finish()
        try await ContainerTree(root: folder + "/root")
            .write("/to", container: "c", ArchiveOptions(), owner: owner, archive)
    }

    private func entry(_ name: String, _ kind: TarEntry.Kind, to target: String = "") -> TarEntry {
        var entry = TarEntry(name: name, kind: kind, mode: 0o750)
        (entry.uid, entry.gid, entry.modified, entry.target) = (7, 8, 1000, target)
        return entry
    }

    private func status(_ format: String, _ names: String) throws -> [Substring] {
        try Shell.run("cd \(folder)/root/to; stat -c \(format) \(names)").split(separator: "\n")
    }

    @Test func `absolute names start at the destination, and missing parents are made`() async throws {
        try await write([entry("/a//b/f", .file), entry("./g", .hardLink, to: "/a/b/f"), entry("/../h", .file)])
        #expect(try status("%u:%g:%a", "a a/b a/b/f h") == ["0:0:755", "0:0:755", "7:8:750", "7:8:750"])
        #expect(try status("%h", "g") == ["2"])
    }

    @Test func `missing parents are made deep down and behind a link, and similar names stay apart`() async throws {
        let deep = String(repeating: "d/", count: 1900) + "f"
        let names = [deep, "l/new/er/f", "\u{e9}/f", "e\u{301}/f"]
        try await write([entry("l", .symbolicLink, to: "/to")] + names.map { entry($0, .file) })
        #expect(try status("%F", "\(deep) new/er/f \u{e9}/f e\u{301}/f").count == 4)
        try Shell.run("rm -r \(folder)/root/to/d")
    }

    @Test func `directories and links keep their times, and an owner replaces the archive's`() async throws {
        let entries = [entry("d", .folder), entry("d/e", .folder), entry("d/e/f", .file), entry("d/g", .file)]
        try await write(entries + [entry("l", .symbolicLink, to: "d")], owner: (5, 6))
        #expect(try Set(status("%u:%g:%Y", "d d/e d/e/f d/g l")) == ["5:6:1000"])
    }

    @Test(arguments: ["f", "\u{301}f"], [TarEntry.Kind.file, .folder, .symbolicLink])
    func `a link is followed within the container`(name: String, kind: TarEntry.Kind) async throws {
        try Shell.run("mkdir -p \(folder)/root\(folder)/outside")
        try await write([entry("l", .symbolicLink, to: folder + "/outside"), entry("l/" + name, kind, to: "x")])
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder + "/outside").isEmpty)
        #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder)/root\(folder)/outside") == [name])
    }
}
