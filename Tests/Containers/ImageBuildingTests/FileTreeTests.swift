import BuildPlanning
import ContainerdRuntime
import Foundation
import SwarmCore
import Testing

@testable import ImageBuilding

/// Each test has the trees `source` and `stage`, and beside them a folder `outside` with a file.
final class FileTreeTests {
    private let folder = NSTemporaryDirectory() + "/file-tree-" + UUID().uuidString
    private var source: FileTree { FileTree(root: folder + "/source") }
    private var stage: FileTree { FileTree(root: folder + "/stage") }

    init() throws {
        for name in ["source/a", "stage", "outside"] { try Files.makeFolder(folder + "/" + name) }
        for name in ["source/a/b", "source/c", "outside/key"] { try write("1", to: name) }
    }

    deinit { Files.remove(folder) }

    private func write(_ text: String, to name: String) throws { try Files.write(text.utf8, to: folder + "/" + name) }

    private func select(_ pattern: String, _ filter: FileSelection.Filter = .init()) throws -> [FileSelection] {
        try FileSelection.matching(pattern, in: source, filter)
    }

    @Test(arguments: [true, false])
    func `no link leads out of a source or a stage`(isAbsolute: Bool) throws {
        let target = isAbsolute ? folder + "/outside" : "../outside"
        for tree in [source, stage] { try Files.link(tree.root + "/out", to: target) }
        for pattern in ["/out/key", "/out/k*"] { #expect(throws: SwarmError.self) { try self.select(pattern) } }
        #expect(try select("/o*/key").isEmpty)
        try FilePlacement(tree: stage, destination: "/out/new").copy(select("/c")[0])
        #expect(Files.names(in: folder + "/outside") == ["key"])
        #expect(try stage.status(stage.resolve("/out/new")) != nil)
    }

    @Test func `a folder is not copied through a link below the destination`() throws {
        try Files.link(stage.root + "/a", to: "../outside")
        #expect(throws: SwarmError.self) {
            try FilePlacement(tree: self.stage, destination: "/").copy(self.select("/")[0])
        }
        #expect(Files.names(in: folder + "/outside") == ["key"])
    }

    @Test func `a loop of links is an error`() throws {
        try Files.link(source.root + "/loop", to: "loop")
        #expect(throws: FileError.self) { try self.select("/loop") }
    }

    @Test func `a digest depends on the content and modes of what is selected`() throws {
        func digest() throws -> String { try select("/", .init(excluded: ["c"]))[0].digest() }
        var seen = [try digest()]
        for name in ["source/a/b", "source/c"] { try write(name == "source/c" ? "2" : "1", to: name) }
        #expect(try digest() == seen[0])
        try write("2", to: "source/a/b")
        seen.append(try digest())
        chmod(source.root + "/a/b", 0o700)
        #expect(try Set(seen + [digest()]).count == 3)
    }

    @Test func `mount points go after a step, unless it filled them`() throws {
        let stubs = try MountStubs(["/run/secrets/key", "/var/cache", "/etc/hostname"], in: stage)
        for name in ["run/secrets", "var/cache", "etc"] { try Files.makeFolder(stage.root + "/" + name) }
        try write("", to: "stage/run/secrets/key")
        for name in ["stage/var/log", "stage/etc/hostname"] { try write("x", to: name) }
        try stubs.remove()
        #expect(Files.names(in: stage.root) == ["etc", "var"])
        #expect(Files.names(in: stage.root + "/var") == ["log"])
    }
}
