import Dispatch
package import SwarmCore

/// Runs calls that can block for a long time, such as mounting NFS or copying a directory tree.
package enum BlockingWork {
    /// Runs `body` on a thread of its own, so that it holds up neither an actor nor the cooperative thread pool.
    package static func run<Value: Sendable>(
        _ body: @escaping @Sendable () throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let result: Result<Value, SwarmError> = await withCheckedContinuation { continuation in
            DispatchQueue(label: "swarmd.blocking").async { continuation.resume(returning: Result(catching: body)) }
        }
        return try result.get()
    }
}
