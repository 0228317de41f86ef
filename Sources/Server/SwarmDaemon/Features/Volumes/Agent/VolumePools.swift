import HostSystem
import SwarmCore
import SwarmModel

/// Divides a node's concurrent work on volumes among the stacks.
struct VolumePools: Sendable {
    let backups: VolumePool
    /// A pool of their own, because a backup in its first phase may be waiting for an upload's room.
    let uploads: VolumePool
    let restores: VolumePool
    let verifications: VolumePool

    /// Each place runs a restic, so their number depends on the node's memory.
    init(memoryBytes: Int64) {
        let stacks: Int = Int(min(4 + max(memoryBytes, 0) / (512 << 20), 32))
        backups = VolumePool("backups on a node", stacks: stacks, spare: 2)
        uploads = VolumePool("uploads of backups on a node", stacks: stacks, spare: 2)
        restores = VolumePool("restores on a node", stacks: stacks, spare: 2)
        verifications = VolumePool("verifications on a node", stacks: stacks, spare: 0)
    }
}

/// Keeps most places for the stacks' first operations, so that a few stacks with two each cannot take them all.
struct VolumePool: Sendable {
    private typealias Line = (pool: AsyncPool, owner: PoolOwner)

    /// One place for each stack, and one for the admins.
    private let first: AsyncPool
    /// One more for a stack.
    private let spare: AsyncPool?

    /// The deadlines allow for terabytes over a slow link. Work that stalls ends much sooner.
    init(_ name: String, stacks: Int, spare: Int) {
        func pool(places: Int, reserved: Int) -> AsyncPool {
            AsyncPool(
                PoolLimits(
                    name, places: places + reserved, share: 1, reserved: reserved, queue: 1000,
                    wait: .seconds(2 * 24 * 3600), hold: .seconds(7 * 24 * 3600)))
        }
        first = pool(places: stacks, reserved: 1)
        self.spare = spare > 0 ? pool(places: spare, reserved: 0) : nil
    }

    var used: Int { first.used + (spare?.used ?? 0) }

    func run<Value: Sendable>(
        _ operation: VolumeOperation, _ progress: @escaping VolumeJobRunner.Progress,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await place(for: operation, progress).run(body)
    }

    /// An admin's operation uses its stack's share while that has room, which keeps the reserve free.
    func place(
        for operation: VolumeOperation, _ progress: @escaping VolumeJobRunner.Progress
    ) async throws(SwarmError) -> AsyncPool.Place {
        var lines: [Line] = [(first, operation.poolOwner)]
        if let spare { lines.append((spare, operation.poolOwner)) }
        if operation.isByAdmin == true { lines.append((first, .admin)) }
        for line in lines {
            if let place = try? line.pool.take(for: line.owner) { return place }
        }
        // It waits in all lines, and takes the place that comes first.
        typealias Outcome = Result<AsyncPool.Place, SwarmError>
        let result = await withTaskGroup(of: Outcome.self) { [lines] group -> Outcome? in
            for (index, line) in lines.enumerated() {
                group.addTask {
                    do throws(SwarmError) {
                        let place: AsyncPool.Place = try await line.pool.wait(for: line.owner) { wait in
                            if let wait, index == 0 { progress(.waiting(self.text(wait))) }
                        }
                        return .success(place)
                    } catch { return .failure(error) }
                }
            }
            var earliest: Outcome?
            for await result in group {
                if case .success? = earliest {
                    (try? result.get())?.release()
                    continue
                }
                earliest = result
                if case .success = result { group.cancelAll() }
            }
            return earliest
        }
        guard let place = try result?.get() else { throw SwarmError(.internal, "the operation has no owner") }
        progress(VolumeProgress("starting"))
        return place
    }

    private func text(_ wait: PoolWait) -> String {
        guard let spare = spare?.limits.places else { return wait.description }
        let limit: String =
            switch wait.cause {
            case .ownShare: "2 at a time for a stack, and to 1 while others have the \(spare) spare places"
            case .wholePool: "\(wait.limits.places - wait.limits.reserved + spare) at a time for all stacks together"
            }
        return "waiting for its turn: \(wait.limits.name) are limited to \(limit)"
            + (wait.position > 1 ? " (number \(wait.position) in line)" : "")
    }
}
