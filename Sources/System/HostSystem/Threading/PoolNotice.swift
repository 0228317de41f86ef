package import SwarmCore
import Synchronization

extension AsyncPool {
    /// For a caller that is told through an asynchronous call. It is told once, and before `body` begins.
    package func run<Value: Sendable>(
        for owner: PoolOwner, telling tell: @escaping @Sendable (PoolWait) async -> Void,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let notice: PoolNotice = PoolNotice(tell)
        return try await run(for: owner, onWait: { notice.send($0) }) { () throws(SwarmError) -> Value in
            await notice.delivery()
            return try await body()
        }
    }
}

private final class PoolNotice: Sendable {
    private let tell: @Sendable (PoolWait) async -> Void
    private let task: Mutex<Task<Void, Never>?> = Mutex(nil)

    init(_ tell: @escaping @Sendable (PoolWait) async -> Void) { self.tell = tell }

    func send(_ wait: PoolWait?) {
        guard let wait else { return }
        task.withLock { $0 = $0 ?? Task { [tell] in await tell(wait) } }
    }

    /// A caller that has stopped reading must not outlast the deadline.
    func delivery() async {
        guard let task = task.withLock({ $0 }) else { return }
        await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
    }
}
