package import SwarmCore

package enum Concurrently {
    /// Returns when both have ended. The first failure cancels the other, and is thrown.
    package static func run(
        _ first: @escaping @Sendable () async throws(SwarmError) -> Void,
        and second: @escaping @Sendable () async throws(SwarmError) -> Void
    ) async throws(SwarmError) {
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await first() }
                group.addTask { try await second() }
                while try await group.next() != nil {}
            }
        } catch { throw error as? SwarmError ?? SwarmError(.unknown, "\(error)") }
    }
}
