import Glibc
import HostSystem
import SwarmCore

/// A snapshot's image in a file of its own: records of 1 MiB, each sealed for its place, one behind the other.
///
/// It is written once, from its beginning to its end, while nothing names it; when all of it is on the disk, the log's
/// state does. What that does not name is garbage. Any thread may write it, and the log goes on meanwhile.
struct SnapshotFile: Sendable {
    /// So many pieces wait for the disk at most: the log's own writes would wait behind them.
    private static let unsyncedPiecesMax = 8

    let head: StoredSnapshot
    let seal: RecordSeal

    static func name(_ log: String, _ generation: UInt64?) -> String {
        log + "-snapshot-" + (generation.map(String.init) ?? "")
    }
    var path: String { Self.name(seal.path, head.generation) }

    /// - Parameter isWanted: asked before each piece.
    /// - Returns: whether all of it is on the disk; if not, or if it throws, nothing is left of it.
    func write(_ image: [UInt8], while isWanted: () -> Bool = { true }) throws(SwarmError) -> Bool {
        do throws(SwarmError) {
            guard isWanted() else { return false }
            let file = try FileWriter(path)
            for number in 0..<head.pieceCount {
                guard isWanted() else {
                    remove()
                    return false
                }
                let start = number * StoredSnapshot.pieceByteCount
                let end = min(start + StoredSnapshot.pieceByteCount, head.byteCount)
                try file.write(seal.close(Array(image[start..<end]), at: place(of: number)))
                if number % Self.unsyncedPiecesMax == Self.unsyncedPiecesMax - 1 { try file.sync() }
            }
            try file.sync()
            try FileWriter.syncFolder(of: path)
            return true
        } catch {
            // Where there is no room, the log needs it more.
            remove()
            throw error
        }
    }

    func read() throws(SwarmError) -> [UInt8] {
        guard let file = try FileReader(path) else { throw damaged("its file is missing") }
        var image: [UInt8] = []
        image.reserveCapacity(head.byteCount)
        for number in 0..<head.pieceCount {
            let count = min(StoredSnapshot.pieceByteCount, head.byteCount - image.count)
            image += try seal.open(file.read(count + seal.overheadByteCount), at: place(of: number))
        }
        guard image.count == head.byteCount, try file.read(1).isEmpty else {
            throw damaged("it is longer than recorded")
        }
        return image
    }

    /// Whether a key was replaced since it was written: all of it lies under the same one.
    func isSealedWithOlderKey() throws(SwarmError) -> Bool {
        guard let file = try FileReader(path) else { return false }
        return seal.isSealedWithOlderKey(try file.read(seal.overheadByteCount))
    }

    func remove() { unsafe unlink(path) }

    /// Removes the images that belong to a log, but for some.
    static func removeAll(of log: String, but kept: Set<UInt64> = []) {
        let (folder, keptPaths) = (FileWriter.folder(of: log), Set(kept.map { name(log, $0) }))
        let all = name(log, nil)
        for name in SystemFile.names(in: folder) {
            let path = folder + "/" + name
            if path.hasPrefix(all), !keptPaths.contains(path) { unsafe unlink(path) }
        }
    }

    private func damaged(_ why: String) -> SwarmError {
        Damage.error(seal.path, "snapshot at index \(head.index)", why)
    }

    private func place(of piece: Int) -> Place {
        Place(
            "snapshot at index \(head.index), piece \(piece)", kind: 2,
            [head.generation, head.index, head.term, UInt64(head.byteCount), UInt64(piece)])
    }
}
