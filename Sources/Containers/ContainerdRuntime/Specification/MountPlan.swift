import SwarmCore
import SwarmModel

/// Decides which mounts a container gets, and in which order.
enum MountPlan {
    /// The requested mounts, then an anonymous volume for each `VOLUME` of the image that none of them replaces.
    ///
    /// Every target in the result is normalized and unique.
    static func mounts(requested: [Mount], imageVolumes: [String]) throws(SwarmError) -> [Mount] {
        var mounts: [Mount] = []
        var taken: Set<String> = []
        for var mount in requested {
            let path = mount.mountPoint
            guard path != "/" else {
                throw SwarmError(
                    .invalidArgument, "invalid mount config: invalid specification: destination can't be '/'")
            }
            guard taken.insert(path).inserted else {
                throw SwarmError(.invalidArgument, "Duplicate mount point: \(path)")
            }
            mount.target = path
            mounts.append(mount)
        }
        for path in imageVolumes.map(ContainerPath.normalized).sorted() where path != "/" {
            if taken.insert(path).inserted { mounts.append(Mount(type: "volume", target: path)) }
        }
        return mounts
    }

    /// The list for runc: the system mounts that are not replaced, then the others, each after the mounts above it.
    ///
    /// A mount at `/dev` replaces the system mounts below it too.
    ///
    /// `anonymous` has the targets of anonymous volumes. Unless one lies below another mount, it comes first. A
    /// symbolic link in the image may lead it to the same place as a named volume, which must then be the one on top.
    static func ordered(
        system: [OCISpecification.Mount], others: [OCISpecification.Mount], anonymous: Set<String> = []
    ) -> [OCISpecification.Mount] {
        let replaced = Set(others.map(\.destination))
        let kept = system.filter { mount in
            !replaced.contains(mount.destination)
                && !(replaced.contains("/dev") && mount.destination.hasPrefix("/dev/"))
        }
        let named = replaced.subtracting(anonymous)
        let early = anonymous.filter { path in !named.contains { path.hasPrefix($0 + "/") } }
        func rank(_ path: String) -> (Int, Int) { (early.contains(path) ? 0 : 1, ContainerPath.depth(of: path)) }
        // The sort is stable: a secret stays on top of a mount at the same path.
        return kept + others.sorted { rank($0.destination) < rank($1.destination) }
    }
}
