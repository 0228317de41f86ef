import Archives
import FoundationEssentials
import HostSystem
import LogDrivers
import SwarmCore
import Testing

@testable import ContainerdRuntime

struct CompressionTests {
    private let text = Array("some text, some text".utf8)

    private func gzip(_ bytes: [UInt8]) throws -> [UInt8] {
        try #require(Zlib.compress(bytes, LogCompression(wrapper: .gzip, level: 6)))
    }

    private func stream(_ bytes: [UInt8], piece: Int) -> AsyncThrowingStream<[UInt8], any Error> {
        AsyncThrowingStream { continuation in
            for start in stride(from: 0, to: bytes.count, by: piece) {
                continuation.yield(Array(bytes[start...].prefix(piece)))
            }
            continuation.finish()
        }
    }

    private func pieces(_ bytes: [UInt8], piece: Int) throws -> [[UInt8]] {
        var starts = stride(from: 0, to: bytes.count, by: piece).makeIterator()
        let plain = try Compression.remove { starts.next().map { Array(bytes[$0...].prefix(piece)) } }
        var found: [[UInt8]] = []
        while let more = try plain() { found.append(more) }
        return found
    }

    private func unpack(_ bytes: [UInt8], piece: Int) throws -> [UInt8] {
        Array(try pieces(bytes, piece: piece).joined())
    }

    /// What a command makes of these bytes.
    private func output(of command: String, _ bytes: [UInt8]) throws -> [UInt8] {
        let file = try Shell.run("mktemp /tmp/swarm-packed-XXXXXX")
        defer { _ = try? Shell.run("rm -f \(file) \(file).out") }
        try Data(bytes).write(to: URL(filePath: file))
        try Shell.run("(\(command)) <\(file) >\(file).out")
        return Array(try Data(contentsOf: URL(filePath: file + ".out")))
    }

    @Test(arguments: [1, 5, 4096])
    func `members are joined and trailing data is ignored`(piece: Int) throws {
        let members = try gzip(text) + gzip([]) + gzip(text)
        #expect(try unpack(members, piece: piece) == text + text)
        #expect(try unpack(members + [0, 0, 0x1f, 0x8b, 7], piece: piece) == text + text)
        #expect(try unpack(text, piece: piece) == text)
    }

    @Test func `truncation is refused at every length`() throws {
        let member = try gzip(text)
        for length in 2..<(2 * member.count) where length != member.count {
            #expect(throws: SwarmError(.invalidArgument, ""), "\(length)") {
                try unpack(Array((member + member).prefix(length)), piece: 7)
            }
        }
    }

    @Test(arguments: [(8, "incorrect data check"), (4, "incorrect length check")])
    func `a wrong checksum or length is refused`(offset: Int, cause: String) throws {
        var member = try gzip(text)
        member[member.count - offset] ^= 1
        let error = #expect(throws: SwarmError.self) { try unpack(member, piece: 4096) }
        #expect(error?.description == "the compressed archive is damaged: \(cause)")
    }

    @Test func `highly compressed input is returned in bounded pieces`() throws {
        let packed = try gzip([UInt8](repeating: 0, count: 8 * GzipInflater.outputBytes))
        #expect(try pieces(packed, piece: .max).map(\.count) == [Int](repeating: GzipInflater.outputBytes, count: 8))
    }

    @Test(arguments: ["bzip2", "xz", "zstd"])
    func `the other formats are unpacked, and their damage is noticed`(program: String) throws {
        let packed = try output(of: program, text)
        #expect(try unpack(packed, piece: 1) == text)
        #expect(try unpack(packed + packed, piece: 4096) == text + text)
        for length in 6..<packed.count {
            let error = #expect(throws: SwarmError.self) { try unpack(Array(packed.prefix(length)), piece: 7) }
            #expect(error?.message == Compression.truncated.message, "\(length)")
        }
        var damaged = packed
        damaged[packed.count - 3] ^= 1
        #expect(throws: SwarmError.self) { try unpack(damaged, piece: 4096) }
    }

    @Test(arguments: ["bzip2", "xz", "zstd"], [7, 4096])
    func `a second stream that is cut or damaged is noticed`(program: String, piece: Int) throws {
        let packed = try output(of: program, text)
        for length in 1..<20 {
            let cut = packed + packed.prefix(length)
            let error = #expect(throws: SwarmError.self) { try unpack(cut, piece: piece) }
            #expect(error?.message == Compression.truncated.message, "\(length)")
        }
        #expect(throws: SwarmError.self) { try unpack(packed + [1] + packed.dropFirst(), piece: piece) }
    }

    @Test(arguments: ["gzip", "bzip2", "xz", "zstd"])
    func `only one compression is taken off`(program: String) async throws {
        let once = try output(of: program, text)
        #expect(try unpack(output(of: program, once), piece: 4096) == once)
        let layer = try await LayerCompressor.inflate(stream(once, piece: 4096)).next()
        #expect(layer == (program == "gzip" ? text : once))
    }

    @Test(arguments: [7, 4096])
    func `zeros may follow a stream of bzip2, but nothing after them`(piece: Int) throws {
        let padded = try output(of: "bzip2", text) + [UInt8](repeating: 0, count: 10_000)
        #expect(try unpack(padded, piece: piece) == text)
        #expect(throws: SwarmError.self) { try unpack(padded + [1], piece: piece) }
    }

    @Test func `the output of xz is limited`() throws {
        let member = try output(of: "head -c 1M /dev/zero | xz", [])
        var count = Compression.xzBytesMax >> 20 + 1
        let plain = try Compression.remove {
            count -= 1
            return count < 0 ? nil : member
        }
        let error = #expect(throws: SwarmError.self) { while try plain() != nil {} }
        #expect(error?.message == "the xz archive unpacks to more than 256 MiB: use gzip or zstd")
    }

    @Test(arguments: ["BZh91AY&SY", "P*M\u{18}"])
    func `a first name that looks like a compression is a name`(name: String) throws {
        let archive = try TarEncoder.file(name, content: text)
        #expect(try unpack(archive, piece: 100) == archive)
    }

    @Test func `the checksum after a tar archive's end marker is verified`() async throws {
        var generator = SeededGenerator(seed: 1)
        let noise = (0..<1000).map { _ in UInt8.random(in: 0 ... .max, using: &generator) }
        var packed = try gzip(TarEncoder.file("f", content: noise) + TarEncoder.end)
        packed[packed.count - 8] ^= 1
        let reader = TarReader(stream(packed, piece: 1))
        #expect(try await reader.next()?.name == "f")
        await #expect(throws: SwarmError.self) { try await reader.next() }
    }
}
