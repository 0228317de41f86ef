package import Consensus
package import SwarmCore

/// Images lie in files of their own; this is how one comes into force and the others go.
extension SQLiteLogStorage {
    /// Replaces the snapshot and forgets the entries that it covers.
    ///
    /// - Returns: false when the stored one is as new.
    @discardableResult
    package func saveSnapshot(
        index: LogIndex, term: Term, configuration: ClusterConfiguration?, image: [UInt8]
    ) throws(SwarmError) -> Bool {
        guard index > state.snapshotIndex else { return false }
        let file = try beginSnapshot(index: index, term: term, configuration: configuration, byteCount: image.count)
        defer { abandon(file) }
        _ = try file.write(image)
        return try finish(file) ?? false
    }

    /// The file for an image, under the key of now. Until ``abandon(_:)`` it is no garbage.
    ///
    /// - Throws: when the disk does not even take over the journal.
    func beginSnapshot(
        index: LogIndex, term: Term, configuration: ClusterConfiguration?, byteCount: Int
    ) throws(SwarmError) -> SnapshotFile {
        // If the image leaves no room for the transaction, it goes only when the journal is empty, which takes no room
        // where nothing but that transaction is there.
        try connection.emptyJournal()
        mustEmptyJournal = false
        removeGarbage()
        // By chance, and not the next number: whoever had the log open before may be writing one still.
        let head = StoredSnapshot(
            generation: .random(in: 1 ... .max), index: index, term: term, byteCount: byteCount,
            configuration: configuration)
        beingWritten.insert(head.generation)
        return SnapshotFile(head: head, seal: imageSeal)
    }

    /// Switches over to a snapshot whose image is on the disk.
    ///
    /// - Returns: false when the stored one is as new; nil when the key was replaced meanwhile, so that it must be
    ///   written once more.
    func finish(_ file: SnapshotFile) throws(SwarmError) -> Bool? {
        guard file.head.index > state.snapshotIndex else { return false }
        guard file.seal.hasKey(of: imageSeal) else { return nil }
        try fold(change(by: LogBatch(sequence: 0), file.head), carries: true)
        return true
    }

    /// Unless it is in force by now, it goes with the next transaction.
    func abandon(_ file: SnapshotFile) { beingWritten.remove(file.head.generation) }

    func removeGarbage() {
        // A transaction that failed may come to light after a crash, and with it the image that it names.
        if mustEmptyJournal, (try? connection.emptyJournal()) != nil { mustEmptyJournal = false }
        guard !mustEmptyJournal else { return }
        SnapshotFile.removeAll(of: path, but: beingWritten.union(state.snapshot.map { [$0.generation] } ?? []))
    }

    /// Puts a copy under the key of now in the place of the image in force, if that lies under an older one.
    ///
    /// - Returns: the head that is to be stored; nil when nothing has changed.
    func rewriteImage() throws(SwarmError) -> StoredSnapshot? {
        guard let head = state.snapshot else { return nil }
        let old = SnapshotFile(head: head, seal: imageSeal)
        guard try old.isSealedWithOlderKey() else { return nil }
        let new = try beginSnapshot(
            index: head.index, term: head.term, configuration: head.configuration, byteCount: head.byteCount)
        defer { abandon(new) }
        _ = try new.write(old.read())
        return new.head
    }
}
