import Archives
import BuildPlanning
import Foundation
import SwarmCore
import Testing

@testable import ImageBuilding

/// Each test has a folder that holds the context and, beside it, the folder `outside`.
final class BuildContextTests {
    private let folder = NSTemporaryDirectory() + "/build-context-" + UUID().uuidString
    private var root: String { folder + "/context" }

    init() throws { for name in ["context", "outside"] { try Files.makeFolder(folder + "/" + name) } }
    deinit { Files.remove(folder) }

    private func file(_ name: String, _ text: String = "") throws -> [UInt8] {
        try TarEncoder.file(name, content: Array(text.utf8))
    }

    private func link(_ name: String, to target: String, kind: TarEntry.Kind = .symbolicLink) throws -> [UInt8] {
        var entry = TarEntry(name: name, kind: kind)
        entry.target = target
        return try TarEncoder.header(entry)
    }

    @discardableResult private func extract(_ entries: [UInt8]...) throws -> BuildContext {
        var rest = entries[...]
        try ContextExtractor(root: root, maximumBytes: 10_000).unpack({ rest.popFirst() })
        return BuildContext(root: root)
    }

    private func isRefused(_ reason: String, _ body: () throws -> Any?) -> Bool {
        do { _ = try body() } catch { return "\(error)".contains(reason) }
        return false
    }

    @Test func `nothing is written outside the context`() {
        #expect(isRefused("../outside/a") { try extract(file("../outside/a")) })
        #expect(isRefused("leads through a link") { try extract(link("up", to: "../outside"), file("up/a")) })
        #expect(isRefused("../outside") { try extract(link("b", to: "../outside/a", kind: .hardLink)) })
        #expect(throws: Never.self) { try self.extract(self.link("c", to: "../outside/c"), self.file("c")) }
        #expect(Files.names(in: folder + "/outside").isEmpty)
    }

    @Test(arguments: ["Dockerfile", "./Containerfile", ".dockerignore", "Dockerfile.dockerignore"])
    func `an oversized Dockerfile or ignore file is refused by its header`(name: String) throws {
        func receiveHeader(_ name: String) throws {
            var rest: [UInt8]? = try TarEncoder.header(TarEntry(name: name, kind: .file, sizeBytes: 300 << 20))
            try ContextExtractor(root: root, controlFiles: ControlFile.names(for: BuildOptions()))
                .unpack({ rest.take() })
        }
        #expect(isRefused("larger than 1024 KiB") { try receiveHeader(name) })
        #expect(isRefused("ends early") { try receiveHeader("other/" + name) })
    }

    @Test func `single files are checked like an archive's`() throws {
        var link = TarEntry(name: "up", kind: .symbolicLink)
        link.target = "../outside"
        let extractor = ContextExtractor(root: root, maximumBytes: 3)
        func open(_ file: UInt32, _ name: String) -> ContextEvent {
            .open(file: file, TarEntry(name: name, kind: .file))
        }
        try extractor.receive([.entry(link), open(1, "a"), open(2, "b"), .data(file: 1, [1]), .data(file: 2, [2])])
        try extractor.receive([.data(file: 1, [3]), .close(file: 1)])
        #expect(Files.contents(root + "/a") == [1, 3] && Files.contents(root + "/b") == nil)
        #expect(isRefused("../outside/a") { try extractor.receive([open(3, "../outside/a")]) })
        #expect(isRefused("leads through a link") { try extractor.receive([open(3, "up/a")]) })
        #expect(isRefused("larger than") { try extractor.receive([.data(file: 2, [4])]) })
        #expect(Files.names(in: folder + "/outside").isEmpty)
    }

    @Test func `a hard link reaches only files of the context, and no folder is replaced`() throws {
        try Files.write("secret".utf8, to: folder + "/outside/a")
        try extract(link("up", to: "../outside"), file("d/f", "text"), link("g", to: "d/f", kind: .hardLink))
        #expect(Files.contents(root + "/g") == Array("text".utf8))
        #expect(isRefused("leads through a link") { try extract(link("b", to: "up/a", kind: .hardLink)) })
        #expect(isRefused("not a file") { try extract(link("b", to: "up", kind: .hardLink)) })
        #expect(isRefused("replaces a folder") { try extract(link("d", to: "../outside")) })
        #expect(Files.names(in: root) == ["d", "g", "up"])
    }

    @Test func `a link that leaves the context is kept but not read`() throws {
        try Files.write("FROM a".utf8, to: folder + "/outside/Dockerfile")
        let context = try extract(link("Dockerfile", to: "../outside/Dockerfile"))
        #expect(isRefused("outside the build context") { try context.text("Dockerfile", maximumBytes: 100) })
    }

    @Test func `a large or truncated archive is refused`() {
        let text = String(repeating: "a", count: 6000)
        #expect(isRefused(".dockerignore") { try extract(file("a", text), file("b", text)) })
        #expect(isRefused("ends early") { try extract(Array(file("a", text).prefix(1000))) })
    }

    @Test func `an archive may end without padding, but not within a file`() throws {
        #expect(try extract(Array(file("a", "text").prefix(516))).text("a", maximumBytes: 10) == "text")
        #expect(isRefused("ends early") { try extract(Array(file("b", "text").prefix(515))) })
    }

    @Test func `ignored files are removed, except for the exceptions`() throws {
        try extract(file(".dockerignore", "*\n!a/keep"), file("a/keep"), file("a/drop"), file("b/keep"))
            .removeIgnored(BuildOptions())
        #expect(Files.names(in: root) == ["a"])
        #expect(Files.names(in: root + "/a") == ["keep"])
    }
}
