package import SwarmCore

/// Applies retentions without waiting for the repository's lock, and tries again in the background where it was held.
///
/// Leaving that to the next backup would not do: of two backups with one schedule, the shorter never gets the lock.
package actor DeferredRetention {
    private struct Removal: Sendable {
        let repository: ResticRepository
        let rules: [RetentionRule]
        let spared: [String]
        /// What had expired at the end of the backup. Nothing else is removed, because the rules may have changed.
        let ids: Set<String>
        let deadline: ContinuousClock.Instant
    }

    private static let maximumCount: Int = 1000
    private static let maximumDelay: Duration = .seconds(24 * 3600)

    private let initialBackoff: Backoff
    /// By target and series.
    private var pending: [[String]: Removal] = [:]
    /// The series whose last removal was put off and has not been made, pending or not.
    private var unfinished: Set<[String]> = []
    private var backoff: Backoff
    private var worker: Task<Void, Never>?

    package init(backoff: Backoff = Backoff(initial: .seconds(2), maximum: .seconds(120))) {
        (initialBackoff, self.backoff) = (backoff, backoff)
    }

    deinit { worker?.cancel() }

    /// - Throws: `.conflict` if the removal after the series' previous backup has not got the lock either.
    package func apply(
        _ rules: [RetentionRule], in repository: ResticRepository, sparing spared: [String]
    ) async throws(SwarmError) {
        guard !rules.isEmpty else { return }
        let key: [String] = [repository.name] + rules.flatMap { $0.subject + $0.series }
        pending[key] = nil
        let ids: Set<String> = try await SnapshotKeeper(repository).applyUnlessLocked(rules, sparing: spared)
        guard !ids.isEmpty else {
            unfinished.remove(key)
            return
        }
        if unfinished.count >= Self.maximumCount { unfinished.formIntersection(pending.keys) }
        guard pending.count < Self.maximumCount else { throw repository.described(.inUse) }
        pending[key] = Removal(
            repository: repository, rules: rules, spared: spared, ids: ids, deadline: .now + Self.maximumDelay)
        startWorker()
        guard unfinished.insert(key).inserted else { throw repository.described(.inUse) }
    }

    /// Tries each pending removal, one at a time, but no further one at a target that is still locked.
    func retry() async {
        var locked: Set<String> = []
        for key in Array(pending.keys) {
            if let deadline = pending[key]?.deadline, deadline <= .now { pending[key] = nil }
            guard let removal = pending[key], !locked.contains(removal.repository.name) else { continue }
            let left: Set<String>? = try? await SnapshotKeeper(removal.repository)
                .applyUnlessLocked(removal.rules, sparing: removal.spared, only: removal.ids)
            if left?.isEmpty == false {
                locked.insert(removal.repository.name)
            } else if pending[key]?.deadline == removal.deadline {
                // After another failure than the lock, the next backup tries again and reports it.
                pending[key] = nil
                if left != nil { unfinished.remove(key) }
            }
        }
    }

    private func startWorker() {
        guard worker == nil else { return }
        backoff = initialBackoff
        worker = Task { [weak self] in
            while let delay = await self?.nextDelay(), (try? await Task.sleep(for: delay)) != nil {
                await self?.retry()
            }
        }
    }

    /// Nil ends the worker.
    private func nextDelay() -> Duration? {
        guard !pending.isEmpty else {
            worker = nil
            return nil
        }
        var generator = SystemRandomNumberGenerator()
        return backoff.next(using: &generator)
    }
}
