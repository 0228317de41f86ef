import ContainerdRuntime
import HostSystem
import SwarmCore
import SwarmModel
import Synchronization
import VolumeEngines

/// Claims the room for copies of volumes from the node's ``DiskBudget``, before any task is stopped or frozen.
final class VolumeRoom: Sendable {
    private let budget: DiskBudget
    private let keeper: LocalVolumeKeeper
    /// The claims' owners, and by directory whether rsync has no room there for a second version of a file.
    private let tight = Mutex<[String: [String: Bool]]>([:])

    init(_ budget: DiskBudget, _ keeper: LocalVolumeKeeper) { (self.budget, self.keeper) = (budget, keeper) }

    func reserve(
        _ size: TreeSize, in directory: String, for operation: VolumeOperation, _ progress: VolumeJobRunner.Progress
    ) async throws(SwarmError) {
        try await budget.reserve(
            claim(size, directory, operation), occupants: { await keeper.occupants(for: operation.stack) },
            willWait: { progress(.waiting("waiting for disk space that other backups or verifications use")) })
        progress(VolumeProgress("starting"))
    }

    /// For all passes of rsync, which writes a changed file beside its former version if there is room for that.
    func reserveCopy(
        of size: TreeSize, in directory: String, for operation: VolumeOperation, _ progress: VolumeJobRunner.Progress
    ) async throws(SwarmError) {
        let ample: TreeSize = size + TreeSize(bytes: size.largestFile, inodes: 1)
        let isAmple: Bool = await budget.reserveIfFree(claim(ample, directory, operation))
        if !isAmple { try await reserve(size.mayHaveHardLinks ? ample : size, in: directory, for: operation, progress) }
        tight.withLock { $0[operation.roomOwner, default: [:]][directory] = !isAmple }
    }

    /// For the next pass into a directory of ``reserveCopy(of:in:for:_:)``.
    func rsync(into directory: String, for operation: VolumeOperation) async throws(SwarmError) -> Rsync {
        var rsync: Rsync = try Rsync()
        func isTight() -> Bool? { tight.withLock { $0[operation.roomOwner]?[directory] } }
        guard isTight() != false, let size = try await BlockingWork.run({ TreeSize.of(directory) }) else {
            return rsync
        }
        // The daemon has restarted since the first pass.
        if isTight() == nil { try await reserveCopy(of: size, in: directory, for: operation) { _ in } }
        rsync.writesInPlace = isTight() == true && !size.mayHaveHardLinks
        return rsync
    }

    /// Ends `work` before it fills a disk on which the operation has claimed room.
    func watching(
        _ operation: VolumeOperation, _ work: @escaping @Sendable () async -> VolumeStepResult
    ) async -> VolumeStepResult {
        await withTaskGroup(of: VolumeStepResult?.self) { [budget] group in
            group.addTask { await work() }
            group.addTask {
                do throws(SwarmError) { try await budget.watch(operation.roomOwner) } catch {
                    return VolumeStepResult(error)
                }
                return nil
            }
            defer { group.cancelAll() }
            return await group.next().flatMap(\.self) ?? VolumeStepResult(error: "cancelled")
        }
    }

    func release(except operations: [VolumeOperation]) {
        tight.withLock { owners in
            for owner in Set(owners.keys).subtracting(operations.map(\.roomOwner)) {
                owners[owner] = nil
                budget.release(owner)
            }
        }
    }

    private func claim(_ size: TreeSize, _ directory: String, _ operation: VolumeOperation) -> DiskBudget.Claim {
        tight.withLock { $0[operation.roomOwner] = $0[operation.roomOwner] ?? [:] }
        let isTemporary: Bool = operation.action == .backup || operation.action == .verify
        return DiskBudget.Claim(size, in: directory, owner: operation.roomOwner, isTemporary: isTemporary)
    }
}

extension VolumeOperation {
    /// The restores of a batch need their room at the same time.
    fileprivate var roomOwner: String { batch ?? id }
}
