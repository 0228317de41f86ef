import LoadBalancer
import Logging
import Overlay
import SwarmCore

/// What the networks' namespaces hold of ``MetadataFilter/pinning(_:)``.
struct MetadataPins {
    /// By network and link.
    fileprivate var loaded: [String: [String: MACAddress]] = [:]
    /// The networks whose table was left by an earlier daemon, or may have been changed by another program.
    var uncertain: Set<String> = []
}

extension KernelNetwork {
    /// Follows every plan. A kernel without the bridge family still runs the containers.
    func applyMetadataPins(_ desired: DesiredNetworking) {
        var wanted: [String: [String: MACAddress]] = [:]
        for (port, link) in portLinks {
            guard let sandbox = desired.sandboxes[port.sandboxID], sandbox.reachesMetadata else { continue }
            wanted[link.networkID, default: [:]][link.name] =
                sandbox.interfaces.first { $0.networkID == link.networkID }?.mac
        }
        for id in metadataPins.uncertain.union(wanted.keys).union(metadataPins.loaded.keys)
        where networkHandles[id] != nil
            && (metadataPins.uncertain.contains(id) || wanted[id] != metadataPins.loaded[id])
        {
            do throws(SwarmError) {
                try nftables.run(MetadataFilter.pinning(wanted[id] ?? [:]), in: networkPath(id))
            } catch {
                guard wanted[id] != nil else { continue }
                logger.warning(
                    "tasks with raw sockets can use another task's metadata grant", metadata: ["error": "\(error)"])
            }
        }
        (metadataPins.loaded, metadataPins.uncertain) = (wanted, [])
    }
}
