package import SwarmCore
package import SwarmModel

/// Facts of this node that tasks depend on.
package struct AgentFacts: Sendable {
    /// Docker's own for `bridge`: 172.17.0.0/16.
    package static let defaultLocalSubnet = IPv4Subnet(IPv4Address(0xAC11_0000), prefixLength: 16)
    package var hostname: String
    package var localSubnet: IPv4Subnet
    package var namespaceDirectory: String
    /// Of networks that end on this node; others take what the underlay carries.
    package var mtu: Int
    /// Where tunnels to this node end; nil leaves its overlay networks without any.
    package var dataPathAddress: IPv4Address?
    /// The cluster's UDP port for tunnels.
    package var dataPathPort: UInt16
    /// Where tunnels to other nodes ended before the restart, for those of which gossip has yet to tell.
    package var formerDataPaths: [ObjectID: IPv4Address] = [:]
    /// The daemon's own ports, which automatic numbering skips.
    package var daemonPorts: Set<UInt32> = []
    /// The outside endpoints that had traffic before the restart.
    package var servingExternalEndpoints: Set<ObjectID> = []

    package init(
        hostname: String, localSubnet: IPv4Subnet = AgentFacts.defaultLocalSubnet,
        namespaceDirectory: String, mtu: Int = 1450, dataPathAddress: IPv4Address? = nil,
        dataPathPort: UInt16 = 4789
    ) {
        (self.dataPathAddress, self.dataPathPort) = (dataPathAddress, dataPathPort)
        (self.hostname, self.localSubnet) = (hostname, localSubnet)
        (self.namespaceDirectory, self.mtu) = (namespaceDirectory, mtu)
    }

    func hasHealthCheck(_ task: SwarmTask) -> Bool {
        if task.options.hasHealthProbe { return true }
        guard let test = task.spec.containerSpec?.healthcheck?.test, let kind = test.first else {
            return false
        }
        return kind != "NONE"
    }
}
