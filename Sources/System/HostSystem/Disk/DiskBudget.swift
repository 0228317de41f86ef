package import SwarmCore
import Synchronization

/// The one owner of a node's free disk space. Whatever is about to write much claims its room here first.
///
/// A claim counts until it is released, so two writers never rely on the same free space. A writer that
/// cannot know its size runs under a ``ReserveGuard`` instead.
package actor DiskBudget {
    package struct Claim: Sendable {
        let owner: String
        let directory: String
        let size: TreeSize
        let isTemporary: Bool

        /// `size` is the most that `directory` will hold. A temporary claim's data is deleted before its release.
        package init(_ size: TreeSize, in directory: String, owner: String, isTemporary: Bool) {
            (self.size, self.directory, self.owner, self.isTemporary) = (size, directory, owner, isTemporary)
        }
    }

    /// Data of the daemon's own that takes room.
    package struct Occupant: Sendable {
        let name: String
        package let path: String
        package let remove: (@Sendable () async -> Void)?

        /// Without `remove`, only a user may delete it, and a refusal names it.
        package init(_ name: String, at path: String, remove: (@Sendable () async -> Void)?) {
            (self.name, self.path, self.remove) = (name, path, remove)
        }
    }

    private struct Shortage {
        let space: FreeSpace
        var need = TreeSize()
        var promised = TreeSize()
        /// The same without other owners' temporary claims, and what those have written.
        var lasting = TreeSize()
        var temporary = TreeSize()
    }

    private static let longestWait: Duration = .seconds(1800)
    private static let waitInterval: Duration = .milliseconds(500)
    private static let watchInterval: Duration = .milliseconds(100)
    private static let maximumNamed: Int = 3

    package nonisolated let reclaimer = DiskReclaimer()
    private let thread = BlockingThread()
    /// By directory. Measuring blocks the actor, which must not hold up a release or a watch.
    private nonisolated let claims = Mutex<[String: Claim]>([:])

    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    package init() {}

    /// Replaces an earlier claim on the directory. If it does not fit, it waits for other owners' temporary claims, or
    /// frees what can be made again. Last it removes expendable occupants in their order, but only if that is enough.
    package func reserve(
        _ claim: Claim, occupants: @Sendable () async -> [Occupant] = { [] }, willWait: @Sendable () -> Void = {}
    ) async throws(SwarmError) {
        let deadline: ContinuousClock.Instant = .now + Self.longestWait
        var known: [(occupant: Occupant, size: TreeSize)]?
        while let short = shortage(of: claim) {
            let owners: Set<String> = self.owners
            // Two owners that hold claims could wait for each other.
            if !owners.contains(claim.owner), .now < deadline,
                short.space.fits(short.need + short.lasting, freeing: short.temporary)
            {
                willWait()
                while !owners.isEmpty, owners.isSubset(of: self.owners), .now < deadline {
                    guard (try? await Task.sleep(for: Self.waitInterval)) != nil else {
                        throw SwarmError(.unavailable, "the wait for room was cancelled")
                    }
                }
            } else if let all = known {
                let expendable: TreeSize = all.filter { $0.occupant.remove != nil }.map(\.size).reduce(TreeSize(), +)
                guard short.space.fits(short.need + short.promised, freeing: expendable),
                    let index = all.firstIndex(where: { $0.occupant.remove != nil })
                else { throw Self.refusal(of: claim, short, all) }
                known?.remove(at: index)
                await all[index].occupant.remove?()
            } else {
                let need: TreeSize = short.need + short.promised
                await reclaimer.run(in: claim.directory, through: .taskLogs) { $0.fits(need) }
                known = await occupants().filter { FreeSpace(at: $0.path)?.device == short.space.device }
                    .map { ($0, TreeSize.of($0.path) ?? TreeSize()) }
            }
        }
        claims.withLock { $0[claim.directory] = claim }
    }

    /// Makes the claim only if it fits as things are.
    package func reserveIfFree(_ claim: Claim) -> Bool {
        guard shortage(of: claim) == nil else { return false }
        claims.withLock { $0[claim.directory] = claim }
        return true
    }

    package nonisolated func release(_ owner: String) { claims.withLock { $0 = $0.filter { $1.owner != owner } } }

    /// Throws once a disk on which the owner has a claim is about to fill up, because sizes change while they are
    /// copied. Returns when the task is cancelled.
    package nonisolated func watch(_ owner: String) async throws(SwarmError) {
        while (try? await Task.sleep(for: Self.watchInterval)) != nil {
            let own: [Claim] = claims.withLock { $0.values.filter { $0.owner == owner } }
            guard let full = own.first(where: { FreeSpace(at: $0.directory)?.isNearlyFull == true }) else { continue }
            throw SwarmError(
                .resourceExhausted,
                "not enough space in \(full.directory): the disk was filling up, and a copy must leave room for the "
                    + "tasks. Free some space there", reason: .diskFull)
        }
    }

    private nonisolated var owners: Set<String> { claims.withLock { Set($0.values.map(\.owner)) } }

    /// Nil if it fits. Directories are measured only if it would not fit beside the whole of each claim.
    private func shortage(of claim: Claim) -> Shortage? {
        guard let before = FreeSpace(at: claim.directory) else { return nil }
        let others: [Claim] = claims.withLock { Array($0.values) }.filter {
            $0.directory != claim.directory && FreeSpace(at: $0.directory)?.device == before.device
        }
        guard !before.fits(others.map(\.size).reduce(claim.size, +)) else { return nil }
        let written: [TreeSize] = ([claim] + others).map { TreeSize.of($0.directory) ?? TreeSize() }
        var short = Shortage(space: FreeSpace(at: claim.directory) ?? before, need: claim.size.beyond(written[0]))
        for (other, size) in zip(others, written.dropFirst()) {
            short.promised = short.promised + other.size.beyond(size)
            if other.isTemporary {
                short.temporary = short.temporary + size
            } else {
                short.lasting = short.lasting + other.size.beyond(size)
            }
        }
        return short.space.fits(short.need + short.promised) ? nil : short
    }

    private static func refusal(
        of claim: Claim, _ short: Shortage, _ occupants: [(occupant: Occupant, size: TreeSize)]
    ) -> SwarmError {
        let names: [String] = occupants.sorted { $0.size.bytes > $1.size.bytes }.prefix(maximumNamed)
            .map { "\(FreeSpace.text($0.size.bytes)) in \($0.occupant.name)" }
        return SwarmError(
            .resourceExhausted,
            "not enough space in \(claim.directory): \(short.space.shortage(of: short.need, beside: short.promised)). "
                + "Free some space there" + (names.isEmpty ? "" : ", such as " + names.joined(separator: "; ")),
            reason: .diskFull)
    }
}
