package import LoadBalancer
package import SwarmCore

/// The link between a network's namespace and the host, as found.
package struct ObservedUplink: Sendable, Equatable {
    /// Of the host's end.
    package var name: String
    /// Nil if the link's name has no uplink's number. Such a link is replaced.
    package var uplink: Uplink?
    package var mac: MACAddress?
    /// Both ends exist, are up and have their addresses, and the network's default route uses them.
    package var isWorking: Bool
    /// The destinations that the host routes into the network.
    package var routes: Set<IPv4Subnet>

    package init(name: String, uplink: Uplink?, mac: MACAddress?, isWorking: Bool, routes: Set<IPv4Subnet> = []) {
        (self.name, self.uplink, self.mac, self.isWorking, self.routes) = (name, uplink, mac, isWorking, routes)
    }
}
