package import SwarmCore
import SwarmModel

/// Removes snapshots from a repository, and pins them against that.
package struct SnapshotKeeper: Sendable {
    /// For one start of restic, which keeps its arguments short. Later backups remove the rest.
    private static let maximumForgotten: Int = 2000

    private let repository: ResticRepository

    package init(_ repository: ResticRepository) { self.repository = repository }

    package func apply(_ rules: [RetentionRule], sparing spared: [String]) async throws(SwarmError) {
        guard !rules.isEmpty else { return }
        try await remove(among: rules.map(\.subject), prunes: true) { all in
            rules.flatMap { $0.expired(among: all, sparing: spared) }
        }
    }

    /// Returns the IDs of the expired snapshots if a lock that is not stale keeps them, and else none.
    func applyUnlessLocked(
        _ rules: [RetentionRule], sparing spared: [String], only allowed: Set<String>? = nil
    ) async throws(SwarmError) -> Set<String> {
        var ids: [String] = []
        for isFirst in [true, false] {
            ids = try await choose(among: rules.map(\.subject)) { all in
                rules.flatMap { $0.expired(among: all, sparing: spared) }.filter { allowed?.contains($0.id) ?? true }
            }
            do throws(ResticFailure) {
                _ = try await removal(of: ids, prunes: true)?.run()
                return []
            } catch {
                guard error.kind == .locked else { throw repository.described(error) }
            }
            if isFirst { _ = try? await ResticRun(repository, ["unlock"]).run() }
        }
        return Set(ids)
    }

    package func forget(_ snapshot: ResticSnapshot) async throws(SwarmError) {
        try await remove(among: [snapshot.tags], prunes: true) { $0.filter { $0.id == snapshot.id } }
    }

    /// The pin is in the repository, so it outlives the volume and the swarm.
    package func pin(_ snapshot: ResticSnapshot, host: String) async throws(SwarmError) {
        guard snapshot.isPinned != true else { return }
        var impatient: ResticRepository = repository
        impatient.limits.lock = repository.limits.retentionLock
        _ = try await impatient.backUp(
            file: "pin", host: host, tags: [ResticSnapshot.pinTag, ResticSnapshot.tag("pins", snapshot.id)],
            progress: { _ in }, from: { input throws(SwarmError) in try await input.write(Array(snapshot.id.utf8)) })
        guard try await !repository.listing([snapshot.tags]).contains(where: { $0.id == snapshot.id }) else { return }
        throw SwarmError(.notFound, "a retention has just removed snapshot \(snapshot.id.prefix(8)). Pin a newer one")
    }

    package func unpin(_ snapshot: ResticSnapshot) async throws(SwarmError) {
        try await remove(among: [], prunes: false) { $0.filter { $0.pins == snapshot.id } }
    }

    /// It chooses again after each wait for the lock, whose holder may have added a pin.
    private func remove(
        among lists: [[String]], prunes: Bool, choose: @escaping @Sendable ([ResticSnapshot]) -> [ResticSnapshot]
    ) async throws(SwarmError) {
        let command: @Sendable () async throws(SwarmError) -> ResticRun? = { () throws(SwarmError) in
            removal(of: try await self.choose(among: lists, choose), prunes: prunes)
        }
        guard let first = try await command() else { return }
        do { _ = try await first.run(waitingForLock: repository.limits.retentionLock, renew: command) } catch {
            throw repository.described(error)
        }
    }

    private func choose(
        among lists: [[String]], _ filter: ([ResticSnapshot]) -> [ResticSnapshot]
    ) async throws(SwarmError) -> [String] {
        let all = try await repository.listing(lists + [[ResticSnapshot.pinTag]])
        var chosen = filter(all)
        if chosen.contains(where: \.isDump) { chosen = filter(try await repository.measuringDumps(in: all)) }
        return chosen.prefix(Self.maximumForgotten).map(\.id)
    }

    private func removal(of ids: [String], prunes: Bool) -> ResticRun? {
        ids.isEmpty ? nil : ResticRun(repository, ["forget"] + (prunes ? ["--prune"] : []) + ids)
    }
}
