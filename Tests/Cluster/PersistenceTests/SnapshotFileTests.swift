import Consensus
import Glibc
import SwarmCore
import Testing

@testable import Persistence

/// The image of a snapshot lies in a file that the log names: damage there, and what a crash leaves.
@Suite struct SnapshotFileTests {
    /// Three pieces, the last a short one.
    private static let image = (0..<(2 << 20 + 77)).map { UInt8(truncatingIfNeeded: $0 / 4099) }

    private func open(_ scratch: Scratch, _ isSealed: Bool) throws -> SQLiteLogStorage {
        isSealed ? try Rings.storage(scratch.database, Rings.first) : try SQLiteLogStorage(path: scratch.database)
    }

    /// A closed log with a snapshot.
    private func made(_ scratch: Scratch, _ isSealed: Bool) throws -> (path: String, content: [UInt8]) {
        do {
            let storage = try open(scratch, isSealed)
            try storage.persist(Batches.batch(1, Batches.entries(1...3), term: 1))
            try storage.saveSnapshot(index: 2, term: 1, configuration: nil, image: Self.image)
            #expect(try storage.recover().snapshot == Self.image)
        }
        let path = try #require(scratch.images.first)
        return (path, Files.read(path))
    }

    @Test(arguments: [false, true]) func `an image that is gone or changed is refused by name`(isSealed: Bool) throws {
        let scratch = Scratch(in: "/dev/shm")
        let (path, whole) = try made(scratch, isSealed)
        let piece = 1 << 20 + (isSealed ? 33 : 8)
        var changes: [(String, [UInt8]?)] = [
            ("missing", nil), ("piece 0", []), ("piece 2", whole.dropLast()), ("longer", whole + [0]),
            ("piece 1", Array(whole[..<piece])),
            // The first piece in the place of the second.
            ("piece 1", Array(whole[..<piece] + whole[..<piece] + whole[(2 * piece)...])),
        ]
        for offset in [0, 3, 20, piece - 1, piece, piece + 9000, whole.count - 1] {
            var flipped = whole
            flipped[offset] ^= 4
            changes.append(("piece \(offset / piece)", flipped))
        }
        for (words, content) in changes {
            unlink(path)
            if let content { Files.write(path, content) }
            let error = #expect(throws: SwarmError.self) { try open(scratch, isSealed).recover() }
            #expect(error?.message.contains("snapshot at index 2") == true, "\(error?.message ?? "")")
            let isNamed = error?.message.contains(words) == true
            #expect(isNamed, "\(words): \(error?.message ?? "")")
            #expect(error?.diskTrouble == .damaged)
        }
        Files.write(path, whole)
        #expect(try open(scratch, isSealed).recover().snapshot == Self.image)
    }

    @Test func `what was being written when the power went is no part of the log, and goes`() throws {
        let scratch = Scratch(in: "/dev/shm")
        let (path, whole) = try made(scratch, true)
        Files.write(scratch.database + "-snapshot-7", Array(whole[..<5000]))
        #expect(try open(scratch, true).recover().snapshot == Self.image)
        #expect(scratch.images == [path])
    }
}
