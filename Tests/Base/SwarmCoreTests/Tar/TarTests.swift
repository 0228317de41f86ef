import Foundation
import Testing

@testable import SwarmCore

struct TarTests {
    /// Decodes in parts of the given size and joins each entry's content.
    private func events(_ bytes: [UInt8], parts: Int = 333) throws -> [TarDecoder.Event] {
        var decoder = TarDecoder()
        var found: [TarDecoder.Event] = []
        for start in stride(from: 0, to: bytes.count, by: parts) {
            for event in try decoder.receive(Array(bytes[start...].prefix(parts))) {
                if case .data(let more) = event, case .data(let before)? = found.last {
                    found[found.count - 1] = .data(before + more)
                } else {
                    found.append(event)
                }
            }
        }
        #expect(decoder.isWhole)
        return found
    }

    private func entries(_ bytes: [UInt8]) throws -> [TarEntry] {
        try events(bytes).compactMap { if case .entry(let entry) = $0 { entry } else { nil } }
    }

    /// Runs a script in an empty directory that holds `input` as `in.tar`, and returns its output.
    private func shell(_ script: String, input: [UInt8] = []) throws -> [UInt8] {
        let folder = FileManager.default.temporaryDirectory.appending(path: "tar-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data(input).write(to: folder.appending(path: "in.tar"))
        let pipe = try #require(
            popen("set -e; cd '\(folder.path)'; { \(script); } >out", "r"))
        #expect(pclose(pipe) == 0)
        return Array(try Data(contentsOf: folder.appending(path: "out")))
    }

    private func block(type: Unicode.Scalar, size: Int64 = 0, _ change: (inout TarBlock) -> Void = { _ in }) -> [UInt8]
    {
        var block = TarBlock(bytes: TarEncoder.header(TarEntry(name: "x", kind: .file, sizeBytes: size)))
        block.type = UInt8(ascii: type)
        change(&block)
        block.setChecksum()
        return block.bytes
    }

    private func pax(_ records: [UInt8]) -> [UInt8] {
        block(type: "x", size: Int64(records.count)) + records + TarEncoder.padding(after: Int64(records.count))
    }

    private func link(_ name: String, _ kind: TarEntry.Kind, to target: String) -> TarEntry {
        var entry = TarEntry(name: name, kind: kind, mode: 0o777)
        entry.target = target
        return entry
    }

    @Test(arguments: [1, 7, 512, 100_000])
    func `an encoded archive decodes however it is split`(parts: Int) throws {
        let folder = TarEntry(name: "a", kind: .folder, mode: 0o755)
        var file = TarEntry(name: String(repeating: "deep/", count: 60) + "file", kind: .file, sizeBytes: 5)
        (file.mode, file.uid, file.gid, file.modified) = (0o4750, 4_000_000_000, 100, 1_700_000_000)
        let soft = link("a/s", .symbolicLink, to: "../" + String(repeating: "é", count: 150))
        let hard = link("a/h", .hardLink, to: file.name)
        let content = Array("hello".utf8)
        let pieces = [
            TarEncoder.header(folder), TarEncoder.header(file), content, TarEncoder.padding(after: 5),
            TarEncoder.header(soft), TarEncoder.header(hard), TarEncoder.end, [1, 2, 3],
        ]
        let expected: [TarDecoder.Event] = [.entry(folder), .entry(file), .data(content), .entry(soft), .entry(hard)]
        #expect(try events(Array(pieces.joined()), parts: parts) == expected)
    }

    @Test func `a pax record's length is right where it gains a digit`() throws {
        for length in 985...995 {
            let entry = TarEntry(name: String(repeating: "n", count: length), kind: .file)
            #expect(try entries(TarEncoder.header(entry)) == [entry])
        }
    }

    @Test func `GNU tar reads our archives`() throws {
        var file = TarEntry(name: String(repeating: "n", count: 120), kind: .file, mode: 0o640, sizeBytes: 5)
        (file.uid, file.gid) = (3_000_000, 100)
        let pieces = [
            TarEncoder.header(file), Array("hello".utf8), TarEncoder.padding(after: 5),
            TarEncoder.header(link("h", .hardLink, to: file.name)), TarEncoder.end,
        ]
        let script = "tar -tvf in.tar --numeric-owner; tar -xf in.tar --no-same-owner; cat h"
        let text = String(decoding: try shell(script, input: Array(pieces.joined())), as: UTF8.self)
        #expect(text.hasPrefix("-rw-r----- 3000000/100"))
        #expect(text.contains(" \(file.name)\n") && text.hasSuffix("\nhello"))
    }

    @Test(arguments: ["gnu", "pax", "ustar"])
    func `long names and links from GNU tar are read`(format: String) throws {
        let name = String(repeating: "d", count: 90) + "/" + String(repeating: "f", count: 90)
        // ustar has no room for a long link target.
        let target = format == "ustar" ? "short" : name
        let archive = try shell(
            "mkdir \(name.prefix(90)); printf theirs >\(name); : >a; ln a h; ln -s \(target) s; mkfifo p; "
                + "tar --format=\(format) -cf - \(name) a h s p")
        let found = try entries(archive)
        #expect(found.map(\.name) == [name, "a", "h", "s"])
        #expect(found.map(\.kind) == [.file, .file, .hardLink, .symbolicLink])
        #expect(found.map(\.target) == ["", "", "a", target])
        #expect(try events(archive).contains(.data(Array("theirs".utf8))))
        #expect(try events(archive).last == .skipped("p"))
    }

    @Test(arguments: ["gnu", "pax"])
    func `large owners and early times from GNU tar are read`(format: String) throws {
        let archive = try shell(": >f; tar --format=\(format) --owner=:3000000 --mtime=@-86400 -cf - f")
        let entry = try #require(try entries(archive).first)
        #expect(entry.uid == 3_000_000 && entry.modified == -86_400)
    }

    @Test func `sizes above 8 GiB are read in base 256 and from pax`() throws {
        let size: Int64 = 10 << 30
        for header in [block(type: "0", size: size), pax(Array("20 size=\(size)\n".utf8)) + block(type: "0")] {
            var decoder = TarDecoder()
            #expect(try decoder.receive(header) == [.entry(TarEntry(name: "x", kind: .file, sizeBytes: size))])
            #expect(!decoder.isWhole)
        }
    }

    @Test func `extended attributes are skipped and hide no later record`() throws {
        let attribute = Array("29 SCHILY.xattr.user.a=".utf8) + [0, 0xFF, 0x0A, 0x20, 0x3D, 0x0A]
        let archive = pax(attribute + Array("13 path=name\n".utf8)) + block(type: "0") + block(type: "0")
        #expect(try entries(archive).map(\.name) == ["name", "x"])
    }

    @Test func `corrupt and oversized headers are refused`() {
        let archives = [
            [UInt8](repeating: 0x41, count: 512), [0x79] + block(type: "0").dropFirst(),
            block(type: "0") { $0.set(.size, "9") }, block(type: "0", size: 1001),
            block(type: "0") { $0.bytes.replaceSubrange(124..<136, with: repeatElement(0xFF, count: 12)) },
            block(type: "0") { $0.bytes.replaceSubrange(124..<136, with: repeatElement(0x81, count: 12)) },
            pax(Array("11 size=-1\n".utf8)) + block(type: "0"),
            block(type: "L", size: TarDecoder.extensionBytesMax + 1),
            Array(repeatElement(block(type: "g"), count: 4).joined()),
        ]
        for (index, archive) in archives.enumerated() {
            var decoder = TarDecoder(headersMax: 3, entryBytesMax: 1000)
            #expect(throws: SwarmError(.invalidArgument, ""), "case \(index)") { try decoder.receive(archive) }
        }
    }

    @Test(arguments: [100, 512, 514, 1000])
    func `a truncated archive is not whole`(length: Int) throws {
        var decoder = TarDecoder()
        _ = try decoder.receive(Array(TarEncoder.file("f", content: [1, 2, 3]).prefix(length)))
        #expect(!decoder.isWhole)
    }

    @Test func `paths and links that leave the archive are refused`() {
        let names = ["..", "a/../../b", "a\0b", "../\u{301}a"]
        let links = [link("a", .hardLink, to: "../b")]
        for entry in names.map({ TarEntry(name: $0, kind: .file) }) + links {
            #expect(throws: SwarmError.self, "\(entry)") { try entry.confined(keepingSymbolicLinks: true) }
        }
        let entry = link("a/b", .symbolicLink, to: "../../c")
        #expect(throws: SwarmError.self) { try entry.confined(keepingSymbolicLinks: false) }
        #expect(throws: Never.self) { try entry.confined(keepingSymbolicLinks: true) }
    }

    @Test func `absolute paths start at the root of the archive`() throws {
        for (path, expected) in [("/", ""), ("//a/./b", "a/b"), ("/../../a", "a"), ("/\u{301}a", "\u{301}a")] {
            #expect(try TarEntry.confined(path) == expected)
        }
        for kind in [TarEntry.Kind.hardLink, .symbolicLink] {
            let entry = try link("/a/b", kind, to: "/c").confined(keepingSymbolicLinks: false)
            #expect(entry == link("a/b", .hardLink, to: "c"))
        }
    }

    @Test func `a symbolic link is resolved within the archive`() throws {
        let entry = try link("./a//b", .symbolicLink, to: "../c/./d").confined(keepingSymbolicLinks: false)
        #expect(entry == link("a/b", .hardLink, to: "c/d"))
    }
}
