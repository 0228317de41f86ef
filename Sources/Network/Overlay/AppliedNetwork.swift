import LoadBalancer
import SwarmCore

/// A network in the desired state that the kernel matches. Comparing with it reads only the endpoints that changed,
/// where comparing with the observed state reads all of them.
struct AppliedNetwork {
    private let network: DesiredNetwork
    private let members: Set<IPv4Address>
    private let tunnel: DesiredTunnel?

    /// Nil if the kernel's state is not known to match `applied`, or if more than the endpoints has changed.
    init?(_ id: String, of applied: DesiredNetworking?, scope: PlanScope, observed: ObservedNetworking) {
        guard !scope.isEverything, let network = applied?.networks[id],
            let members = observed.networks[id]?.balancer?.members
        else { return nil }
        (self.network, self.members, tunnel) = (network, members, applied?.tunnel)
    }

    func hasSameVirtualIPs(as new: DesiredNetwork) -> Bool {
        new.services.changes(since: network.services).allSatisfy { $0.old?.virtualIP == $0.new?.virtualIP }
    }

    /// The forwarding tables before and after, without the tasks whose entries cannot have changed.
    func forwardingTables(
        for new: DesiredNetwork, members newMembers: Set<IPv4Address>, tunnel newTunnel: DesiredTunnel?
    ) -> (old: ForwardingTable, wanted: ForwardingTable) {
        var (before, after) = (network, new)
        (before.remotes, after.remotes) = ([:], [:])
        let moved: Set<IPv4Address> = members == newMembers ? [] : members.symmetricDifference(newMembers)
        for address in new.remotes.changedAddresses(since: network.remotes) + moved {
            before.remotes[address] = network.remotes[address]
            after.remotes[address] = new.remotes[address]
        }
        var (former, next): (DesiredTunnel?, DesiredTunnel?) = (tunnel, newTunnel)
        if former == next {
            former?.peers = []
            next = former
        }
        return (NetworkPlanner.forwarding(before, members, former), NetworkPlanner.forwarding(after, newMembers, next))
    }
}
