package import SwarmCore

/// Whose share of a node's downloads the pulls of the present task use.
package enum PullOwner {
    package static let local: TaskLocal<PoolOwner> = TaskLocal(wrappedValue: .noStack)

    package static var current: PoolOwner { local.get() }

    /// Owners do not join each other's transfers: one's slow registry or long queue would hold up the other.
    package static func key(_ transfer: String) -> String {
        switch current {
        case .stacks(let names): "\(transfer) stacks \(names.joined(separator: " "))"
        case .group(let name): "\(transfer) group \(name)"
        case .admin: "\(transfer) admin"
        }
    }

    package static func run<Value: Sendable>(
        for owner: PoolOwner, _ body: @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let result: Result<Value, SwarmError> = await local.withValue(owner) {
            do throws(SwarmError) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try result.get()
    }
}
