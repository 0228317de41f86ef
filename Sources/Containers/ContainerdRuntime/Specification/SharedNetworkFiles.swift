import Ports
import SwarmModel

/// The files in `/etc` that a container shares with the one whose network it joins.
///
/// Both mount the same file, so a resolver that a VPN client writes at any time holds for both.
struct SharedNetworkFiles {
    let owner: String
    private let names: [String]
    private let isReadOnly: Bool

    init?(_ request: ContainerRequest) {
        let joined: String? = request.standalone.flatMap { HostSettings.partner($0.networkMode) }
        guard let owner = request.resolverOwner ?? joined else { return nil }
        let sharesHosts: Bool = joined != nil && request.spec.hosts?.isEmpty != false
        (self.owner, isReadOnly) = (owner, request.spec.readOnly == true)
        names = sharesHosts ? ["resolv.conf", "hosts"] : ["resolv.conf"]
    }

    /// `lent` and `directory` are the owner's. A file that the container mounts for itself is not shared.
    func mounts(from lent: [OCISpecification.Mount], in directory: String, beside own: [ResolvedMount])
        -> [ResolvedMount]
    {
        names.compactMap { name in
            let target: String = "/etc/" + name
            guard !own.contains(where: { $0.specification.destination == target }),
                var mount = lent.last(where: { $0.destination == target && $0.type == "bind" })
            else { return nil }
            // Joining a network gives no right to write to a file that the owner has mounted from elsewhere.
            let isWritable: Bool = !isReadOnly && mount.source == directory + "/" + name
            mount.options = ["rbind", "rprivate"] + (isWritable ? [] : ["ro"])
            return ResolvedMount(specification: mount)
        }
    }
}
