import LogDrivers
import SwarmCore
import Testing

@testable import ContainerdRuntime

struct GzipInflaterTests {
    private let text = Array("some text, some text".utf8)

    private func gzip(_ bytes: [UInt8]) throws -> [UInt8] {
        try #require(Zlib.compress(bytes, LogCompression(wrapper: .gzip, level: 6)))
    }

    private func stream(_ bytes: [UInt8], piece: Int) -> AsyncThrowingStream<[UInt8], any Error> {
        Inflate.ifCompressed(
            AsyncThrowingStream { continuation in
                for start in stride(from: 0, to: bytes.count, by: piece) {
                    continuation.yield(Array(bytes[start...].prefix(piece)))
                }
                continuation.finish()
            })
    }

    private func unpack(_ bytes: [UInt8], piece: Int) async throws -> [UInt8] {
        try await stream(bytes, piece: piece).reduce(into: []) { $0 += $1 }
    }

    @Test(arguments: [1, 5, 4096])
    func `members are joined and trailing data is ignored`(piece: Int) async throws {
        let members = try gzip(text) + gzip([]) + gzip(text)
        #expect(try await unpack(members, piece: piece) == text + text)
        #expect(try await unpack(members + [0, 0, 0x1f, 0x8b, 7], piece: piece) == text + text)
        #expect(try await unpack(text, piece: piece) == text)
    }

    @Test func `truncation is refused at every length`() async throws {
        let member = try gzip(text)
        for length in 2..<(2 * member.count) where length != member.count {
            await #expect(throws: SwarmError(.invalidArgument, ""), "\(length)") {
                try await unpack(Array((member + member).prefix(length)), piece: 7)
            }
        }
    }

    @Test(arguments: [(8, "incorrect data check"), (4, "incorrect length check")])
    func `a wrong checksum or length is refused`(offset: Int, cause: String) async throws {
        var member = try gzip(text)
        member[member.count - offset] ^= 1
        let error = await #expect(throws: SwarmError.self) { try await unpack(member, piece: 4096) }
        #expect(error?.description == "the compressed archive is damaged: \(cause)")
    }

    @Test func `highly compressed input is returned in bounded pieces`() throws {
        let inflater = GzipInflater()
        inflater.push(try gzip([UInt8](repeating: 0, count: 8 * GzipInflater.outputBytes)))
        var sizes: [Int] = []
        while let piece = try inflater.pull() { sizes.append(piece.count) }
        #expect(sizes == [Int](repeating: GzipInflater.outputBytes, count: 8) && inflater.isAtEnd)
    }

    @Test func `the checksum after a tar archive's end marker is verified`() async throws {
        var packed = try gzip(TarEncoder.file("f", content: text) + TarEncoder.end)
        packed[packed.count - 8] ^= 1
        let reader = TarReader(stream(packed, piece: 1))
        #expect(try await reader.next()?.name == "f")
        await #expect(throws: SwarmError.self) { try await reader.next() }
    }
}
