package import SwarmCore

/// Carries a manager's stream calls.
package protocol StreamNetwork: Sendable {
    /// Where to send a call for the node, best first: to the node itself, or to a manager that relays it.
    func hops(to node: String) async -> [String]
    /// Makes one call, which the receiver passes to ``StreamServer/answer(_:)``. Fails unless this node is a manager.
    func call(_ body: [UInt8], on hop: String, timeout: Duration) async throws(SwarmError) -> [UInt8]
}
