package import Ports
package import SwarmCore

/// Labels on containers, Docker's and ours.
package enum Label {
    package static let task = "com.docker.swarm.task"
    package static let taskID = "com.docker.swarm.task.id"
    package static let taskName = "com.docker.swarm.task.name"
    package static let nodeID = "com.docker.swarm.node.id"
    package static let serviceID = "com.docker.swarm.service.id"
    package static let serviceName = "com.docker.swarm.service.name"
    /// The container's address on the node-local network, so that a restarted agent keeps it.
    package static let localAddress = "com.swarmd.local-address"
    /// The same on networks that this node configures.
    package static let givenAddresses = "com.swarmd.given-addresses"
}

extension ContainerInfo {
    /// Its labels without what swarmd keeps for itself.
    package var shownLabels: [String: String] {
        labels.filter { $0.key != Label.localAddress && $0.key != Label.givenAddresses }
    }
    /// Its address on the node-local network, if it has one as a task.
    package var localAddress: IPv4Address? { labels[Label.localAddress].flatMap { IPv4Address($0) } }
}
