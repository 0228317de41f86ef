import Synchronization

/// Frees disk space by asking the owners of data that can be made again, the cheapest first.
package final class DiskReclaimer: Sendable {
    package enum Stage: Sendable, Comparable {
        case oldBuildSteps, buildCaches, unusedImages, unpackedImages, temporaryFiles, taskLogs, oldCopies
    }

    /// It should ask `isEnough` before each deletion.
    package typealias Free = @Sendable (_ isEnough: @escaping @Sendable () -> Bool) async -> Void

    private let sources = Mutex<[Stage: (directory: String, free: Free)]>([:])
    private let isRunning = Mutex<Bool>(false)

    package func add(_ stage: Stage, in directory: String, _ free: @escaping Free) {
        sources.withLock { $0[stage] = (directory, free) }
    }

    /// Frees space on the directory's disk until `isEnough` holds or nothing is left. Passes take turns.
    ///
    /// It looks at the disk after each deletion, because shared layers make every estimate wrong.
    package func run(
        in directory: String, through last: Stage = .oldCopies, until isEnough: @escaping @Sendable (FreeSpace) -> Bool
    ) async {
        let isDone: @Sendable () -> Bool = { Task.isCancelled || FreeSpace(at: directory).map(isEnough) != false }
        while true {
            guard !isDone() else { return }
            if !isRunning.withLock({ exchange(&$0, with: true) }) { break }
            try? await Task.sleep(for: .milliseconds(100))
        }
        defer { isRunning.withLock { $0 = false } }
        let device: UInt64? = FreeSpace(at: directory)?.device
        for (stage, source) in sources.withLock({ $0 }).sorted(by: { $0.key < $1.key })
        where stage <= last && FreeSpace(at: source.directory)?.device == device && !isDone() {
            await source.free(isDone)
        }
    }
}
