import HashTreeCollections
package import SwarmModel

extension ObjectStore {
    /// Objects of all kinds.
    package var count: Int {
        nodes.count + services.count + networks.count + secrets.count + configs.count + tasks.count
            + resources.count + (cluster == nil ? 0 : 1)
    }

    /// The routing mesh's network, if there is one.
    package var ingressNetwork: Network? { lookups.catalog.ingressID.flatMap { networks[$0] } }
}
