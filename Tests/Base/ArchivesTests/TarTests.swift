import Archives
import Foundation
import SwarmCore
import Testing

struct TarTests {
    /// Decodes in parts of the given size and joins each entry's content.
    private func events(_ bytes: [UInt8], parts: Int = 333, _ decoder: TarDecoder = TarDecoder()) throws
        -> [TarDecoder.Event]
    {
        var starts = stride(from: 0, to: bytes.count, by: parts).makeIterator()
        var found: [TarDecoder.Event] = []
        try decoder.decode({ starts.next().map { Array(bytes[$0...].prefix(parts)) } }) { event in
            if case .data(let more) = event, case .data(let before)? = found.last {
                found[found.count - 1] = .data(before + more)
            } else {
                found.append(event)
            }
        }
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

    @Test func `an ACL does not open a file that its mode closes`() throws {
        let acl = "user::rw-,user:1234:rw-,group::rw-,mask::---,other::---".replacing(",", with: "\n")
        let script = "touch key; chmod 600 key; tar --format pax --pax-option 'SCHILY.acl.access:=\(acl)' -cf - key"
        #expect(try entries(shell(script)).map(\.mode) == [0o600])
    }

    /// A header of any type. `sizeField` replaces the digits of its size.
    private func block(type: Unicode.Scalar, size: Int64 = 0, sizeField: [UInt8] = []) throws -> [UInt8] {
        var block = try TarEncoder.header(TarEntry(name: "x", kind: .file, sizeBytes: size))
        block[156] = UInt8(ascii: type)
        block.replaceSubrange(124..<124 + sizeField.count, with: sizeField)
        block.replaceSubrange(148..<156, with: repeatElement(0x20, count: 8))
        let sum = String(block.reduce(0) { $0 + Int($1) }, radix: 8).utf8
        block.replaceSubrange(148..<148 + sum.count, with: sum)
        return block
    }

    private func pax(_ records: [UInt8]) throws -> [UInt8] {
        try block(type: "x", size: Int64(records.count)) + records + TarEncoder.padding(after: Int64(records.count))
    }

    private func refusal(_ archive: [UInt8], _ decoder: TarDecoder = TarDecoder()) -> String {
        do { return "accepted: \(try events(archive, decoder).count)" } catch {
            #expect((error as? SwarmError)?.code == .invalidArgument)
            return "\(error)"
        }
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
        let pieces = try [
            TarEncoder.header(folder), TarEncoder.header(file), content, TarEncoder.padding(after: 5),
            TarEncoder.header(soft), TarEncoder.header(hard), TarEncoder.end, [1, 2, 3],
        ]
        let expected: [TarDecoder.Event] = [.entry(folder), .entry(file), .data(content), .entry(soft), .entry(hard)]
        #expect(try events(Array(pieces.joined()), parts: parts) == expected)
    }

    @Test func `names and targets of every length fit their headers`() throws {
        for length in [99, 100, 101, 511, 512, 513, 5000] + Array(985...995) {
            let name = String(repeating: "n", count: length)
            let entry = link(name, .symbolicLink, to: name)
            #expect(try entries(TarEncoder.header(entry)) == [entry])
        }
    }

    @Test func `GNU tar reads our archives`() throws {
        var file = TarEntry(name: String(repeating: "n", count: 120), kind: .file, mode: 0o640, sizeBytes: 5)
        (file.uid, file.gid) = (3_000_000, 100)
        let pieces = try [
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
        for header in try [block(type: "0", size: size), pax(Array("20 size=\(size)\n".utf8)) + block(type: "0")] {
            var rest: [UInt8]? = header
            var found: [TarDecoder.Event] = []
            #expect(throws: SwarmError.self) { try TarDecoder().decode({ rest.take() }, to: { found.append($0) }) }
            #expect(found == [.entry(TarEntry(name: "x", kind: .file, sizeBytes: size))])
        }
    }

    /// Strings that differ only in their normal form are equal, so bytes are compared.
    @Test(arguments: ["\u{e9}", "e\u{301}", "\u{212a}", "\u{1112}\u{1161}", "😀"], [1, 35])
    func `names that are not ASCII keep their bytes`(letter: String, count: Int) throws {
        let name = String(repeating: letter + "-", count: count)
        let ours = try TarEncoder.header(link(name, .symbolicLink, to: name)) + TarEncoder.end
        for format in ["gnu", "pax"] {
            let script = "mkdir d; tar -C d -xf in.tar 2>said; test ! -s said; cd d; tar --format=\(format) -cf - *"
            let entry = try #require(try entries(shell(script, input: ours)).first)
            #expect(Array(entry.name.utf8) == Array(name.utf8) && Array(entry.target.utf8) == Array(name.utf8))
        }
    }

    @Test(arguments: ["gnu", "pax"])
    func `a byte that is not UTF-8 becomes the replacement character`(format: String) throws {
        let archive = try shell(#": >"$(printf 'a\351')"; tar --format=\#(format) -cf - a*"#)
        #expect(try entries(archive).map(\.name) == ["a\u{FFFD}"])
    }

    @Test func `extended attributes are skipped and hide no later record`() throws {
        let attribute = Array("29 SCHILY.xattr.user.a=".utf8) + [0, 0xFF, 0x0A, 0x20, 0x3D, 0x0A]
        let archive = try pax(attribute + Array("13 path=name\n".utf8)) + block(type: "0") + block(type: "0")
        #expect(try entries(archive).map(\.name) == ["name", "x"])
    }

    @Test func `a global header is no entry, the files of macOS are, and devices are skipped`() throws {
        let archive = try shell(
            "echo a >._f; : >f; tar --format=pax --pax-option=comment=abc -cf - ._f f -C /dev null")
        #expect(archive[156] == UInt8(ascii: "g"))
        #expect(try entries(archive).map(\.name) == ["._f", "f"])
        #expect(try events(archive).last == .skipped("null"))
    }

    @Test(arguments: ["gnu", "pax"], ["", "echo end >>f;"])
    func `a sparse file is refused`(format: String, tail: String) throws {
        let archive = try shell("truncate -s 1G f; \(tail) tar --sparse --format=\(format) -cf - f")
        #expect(refusal(archive).contains("the sparse file f"))
    }

    @Test func `corrupt and oversized headers are refused before the input ends`() throws {
        let file = try block(type: "0")
        let large = try pax(Array("900000 comment=".utf8) + repeatElement(0x41, count: 899_984) + [0x0A])
        let archives: [[UInt8]] = try [
            [UInt8](repeating: 0x41, count: 512), [0x79] + file.dropFirst(), file + [0x79] + file.dropFirst(),
            block(type: "0", sizeField: [0x39]), block(type: "0", size: 1001),
            block(type: "0", sizeField: Array(repeating: 0xFF, count: 12)),
            block(type: "0", sizeField: Array(repeating: 0x81, count: 12)),
            pax(Array("11 size=-1\n".utf8)) + file, pax(Array("99 path=a\n".utf8)) + file,
            block(type: "L", size: 1 << 20 + 1), block(type: "x", size: 1 << 20 + 1),
            Array(repeatElement(file, count: 4).joined()), Array(repeatElement(block(type: "g"), count: 40).joined()),
            Array(repeatElement(large, count: 4).joined()),
        ]
        for (index, archive) in archives.enumerated() {
            let reason = refusal(archive, TarDecoder(entriesMax: 3, entryBytesMax: 1000))
            #expect(reason.hasPrefix("the archive") && !reason.contains("ends early"), "case \(index): \(reason)")
        }
    }

    @Test(arguments: [100, 512, 514, 1000, 1100, 1536, 2048])
    func `a truncated archive is refused`(length: Int) throws {
        let long = String(repeating: "n", count: 200)
        let archive = try TarEncoder.file("f", content: [1, 2, 3]) + TarEncoder.file(long, content: [])
        #expect(refusal(Array(archive.prefix(length))).contains("ends early"))
    }

    @Test func `an archive needs no entry and no end marker`() throws {
        #expect(try events([]).isEmpty && events(TarEncoder.end).isEmpty)
        #expect(try entries(TarEncoder.file("f", content: [1])).map(\.name) == ["f"])
        var strict = TarDecoder()
        strict.allowsNoBytes = false
        #expect(refusal([], strict).contains("not a tar file"))
        #expect(try events(TarEncoder.end, strict).isEmpty)
    }

    @Test(arguments: [0, 512, 1024, 1536, 2048])
    func `the source's error is passed on`(length: Int) throws {
        var rest: [UInt8]? = Array((try TarEncoder.file("f", content: [1]) + TarEncoder.end).prefix(length))
        let source: ByteSource = {
            guard let bytes = rest.take() else { throw CancellationError() }
            return bytes
        }
        #expect(throws: CancellationError.self) { try TarDecoder().decode(source) { _ in } }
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
