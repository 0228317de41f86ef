package import SwarmCore

/// Stops a writer whose size is not known beforehand, such as a build or a pull, at the disk's reserve.
package struct ReserveGuard: Sendable {
    /// Work that writes less than this passes even inside the reserve, such as a pull of layers that are all here.
    private static let allowance = TreeSize(bytes: 4 << 20, inodes: 100)

    private let directories: [String]

    package init(_ directories: String...) { self.directories = directories }

    /// Cancels `work` at the reserve, and waits for it to clean up. `subject` is a phrase such as "the build".
    package func run<Value: Sendable>(
        _ subject: String, _ work: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let starts = directories.compactMap { path in FreeSpace(at: path).map { (path, $0.free) } }
        let result: Result<Value, SwarmError>? = await withTaskGroup(of: Result<Value, SwarmError>?.self) { group in
            group.addTask {
                do throws(SwarmError) { return .success(try await work()) } catch { return .failure(error) }
            }
            for (path, free) in starts {
                group.addTask { await Self.watch(path, from: free, subject).map { .failure($0) } }
            }
            var first: Result<Value, SwarmError>?
            for await case let result? in group {
                group.cancelAll()
                // Work that has finished all the same has taken effect.
                if case .success = result { return result }
                first = first ?? result
            }
            return first
        }
        guard let result else { throw SwarmError(.unavailable, "\(subject) was cancelled") }
        return try result.get()
    }

    private static func watch(_ directory: String, from start: TreeSize, _ subject: String) async -> SwarmError? {
        var most: TreeSize = start
        while let space = FreeSpace(at: directory) {
            most = most + space.free.beyond(most)
            let floor: TreeSize = most.beyond(allowance)
            let lacksBytes: Bool = space.free.bytes < min(space.reserve.bytes, max(floor.bytes, 1))
            if lacksBytes || space.free.inodes < min(space.reserve.inodes, max(floor.inodes, 1)) {
                let reserve = lacksBytes ? FreeSpace.text(space.reserve.bytes) : "\(space.reserve.inodes) inodes"
                return SwarmError(
                    .resourceExhausted,
                    "no space left on device: \(subject) was stopped to leave \(reserve) of the node's disk to the "
                        + "running tasks. Free some space there; `swarmctl system df` shows what takes it",
                    reason: .diskFull)
            }
            let pause: Duration = min(max(space.timeToReserve, .milliseconds(5)), .milliseconds(500))
            guard (try? await Task.sleep(for: pause)) != nil else { break }
        }
        return nil
    }
}
