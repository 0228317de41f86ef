import HostSystem
import SwarmCore
import SwarmModel

/// Divides a node's concurrent work on volumes among the stacks.
struct VolumePools: Sendable {
    let backups: AsyncPool = Self.pool("backups on a node", share: 2)
    /// A pool of their own, because a backup in its first phase may be waiting for an upload's room.
    let uploads: AsyncPool = Self.pool("uploads of backups on a node", share: 2)
    let restores: AsyncPool = Self.pool("restores on a node", share: 2)
    let verifications: AsyncPool = Self.pool("verifications on a node", share: 1)

    /// The deadlines allow for terabytes over a slow link. Work that stalls ends much sooner.
    private static func pool(_ name: String, share: Int) -> AsyncPool {
        AsyncPool(
            PoolLimits(
                name, places: 3 * share + 1, share: share, reserved: 1, adminShare: 1, queue: 1000,
                wait: .seconds(2 * 24 * 3600), hold: .seconds(7 * 24 * 3600)))
    }
}

extension AsyncPool {
    /// An admin's operation uses its stack's share while that has room, which keeps the reserve free.
    func run<Value: Sendable>(
        _ operation: VolumeOperation, _ progress: @escaping VolumeJobRunner.Progress,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let owners: [PoolOwner] = [operation.poolOwner] + (operation.isByAdmin == true ? [.admin] : [])
        for owner in owners {
            if let place = try? take(for: owner) { return try await place.run(body) }
        }
        // It waits in both lines, and takes the place that comes first.
        let result = await withTaskGroup(of: Result<Place, SwarmError>.self) { group -> Result<Place, SwarmError>? in
            for owner in owners {
                group.addTask {
                    do throws(SwarmError) {
                        let place: Place = try await self.wait(for: owner) { wait in
                            if let wait, owner == operation.poolOwner { progress(.waiting(wait.description)) }
                        }
                        return .success(place)
                    } catch { return .failure(error) }
                }
            }
            var first: Result<Place, SwarmError>?
            for await result in group {
                if case .success? = first {
                    (try? result.get())?.release()
                    continue
                }
                first = result
                if case .success = result { group.cancelAll() }
            }
            return first
        }
        guard let place = try result?.get() else { throw SwarmError(.internal, "the operation has no owner") }
        progress(VolumeProgress("starting"))
        return try await place.run(body)
    }
}
