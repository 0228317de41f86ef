import Store
import SwarmCore
import SwarmModel

/// The addresses of `external.addresses`, which DNS and the balancers treat like serving tasks.
extension TaskEndpoint {
    /// Whether this is an address outside the swarm. It has no task and no node, and lies in none of its networks.
    package var isExternal: Bool { nodeID.isEmpty }

    /// Ordered by identifier. Each has the same address on all of the service's networks.
    static func external(of service: Service, in store: ObjectStore) -> [TaskEndpoint] {
        let addresses: [IPv4Address] = service.spec.options.externalAddresses
        guard !addresses.isEmpty else { return [] }
        var networks: [Network] = service.spec.attachments.compactMap { $0.target.flatMap { store.networks[$0] } }
        if service.endpoint.ports?.isEmpty == false {
            networks += store.networks.sorted.filter { $0.spec.ingress == true }
        }
        let endpoints: [TaskEndpoint] = addresses.enumerated().map { index, address in
            var byNetwork: [ObjectID: IPv4Address] = [:]
            // A network may have got its subnet after the service was validated.
            for network in networks where network.subnet?.contains(address) != true { byNetwork[network.id] = address }
            // The identifier becomes a label of a DNS name.
            let id: String = service.id + "-" + address.bytes.map { String($0) }.joined(separator: "-")
            return TaskEndpoint(
                taskID: id, nodeID: "", taskName: "\(service.spec.name).\(index + 1)", containerID: "", hostname: "",
                addresses: byNetwork)
        }
        return endpoints.filter { !$0.addresses.isEmpty }.sorted { $0.taskID < $1.taskID }
    }
}
