package import Store
package import SwarmCore
package import SwarmModel

/// Refuses outside addresses that the service's networks cannot lead to.
package enum ExternalNetworkCheck {
    package static func check(_ spec: ServiceSpec, in store: ObjectStore) throws(SwarmError) {
        let addresses: [IPv4Address] = spec.options.externalAddresses
        guard !addresses.isEmpty else { return }
        var networks: [Network] = []
        for target in spec.attachments.compactMap(\.target) {
            guard let network = store.networks[target], network.spec.isOverlay else {
                let name: String = store.networks[target]?.spec.name ?? target
                throw refusal("network \(name) is not an overlay network. Attach the service to overlay networks only")
            }
            guard network.spec.isInternal != true else {
                throw refusal(
                    "network \(network.spec.name) is internal, so no traffic can leave it. "
                        + "Use a network that was created without --internal")
            }
            networks.append(network)
        }
        if spec.endpointSpec?.ports?.isEmpty == false {
            networks += store.networks.sorted.filter { $0.spec.ingress == true }
        }
        for network in networks {
            // The leader allocates a subnet a moment after the network is created.
            let requested: [IPv4Subnet] = (network.spec.ipamOptions?.configs ?? []).compactMap {
                $0.subnet.flatMap { IPv4Subnet($0) }
            }
            for subnet in network.subnet.map({ [$0] }) ?? requested {
                guard let address = addresses.first(where: subnet.contains) else { continue }
                throw refusal(
                    "\(address) lies in the subnet \(subnet) of network \(network.spec.name), so traffic for it "
                        + "never leaves that network. Recreate the network with another --subnet")
            }
        }
    }

    private static func refusal(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "\(ServiceOptionTable.prefix)external.addresses cannot be used: \(reason)")
    }
}
