package import SwarmCore

/// A virtual address and the running, healthy tasks behind it.
package struct VirtualService: Sendable, Equatable, Identifiable {
    package var id: String
    package var virtualIP: IPv4Address
    package var backends: [IPv4Address]
    package var policy: BalancingPolicy

    package init(id: String, virtualIP: IPv4Address, backends: [IPv4Address], policy: BalancingPolicy = .init()) {
        (self.id, self.virtualIP, self.backends, self.policy) = (id, virtualIP, backends, policy)
    }
}
