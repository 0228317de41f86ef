/// When a sidecar starts. It stops in the opposite order.
package enum SidecarOrder: String, Sendable, Codable, CaseIterable {
    /// Before its partner, like a proxy.
    case first
    /// Once its partner is ready, like an application behind a VPN client.
    case after
}
