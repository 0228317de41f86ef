import Ports
import SwarmCore
import SwarmModel

/// Decides which mounts a container gets, and in which order.
enum MountPlan {
    /// The requested mounts, then an anonymous volume for each `VOLUME` of the image that none of them replaces.
    ///
    /// The paths of secrets and configs, in `files`, replace one too. Every target in the result is normalized and
    /// unique.
    static func mounts(requested: [Mount], imageVolumes: [String], files: [String] = []) throws(SwarmError) -> [Mount] {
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
        taken.formUnion(files.map(ContainerPath.normalized))
        for path in imageVolumes.map(ContainerPath.normalized).sorted() where path != "/" {
            if taken.insert(path).inserted { mounts.append(Mount(type: "volume", target: path)) }
        }
        return mounts
    }

    /// The image's volumes that are only a subdirectory of a requested mount, each with that mount's path.
    ///
    /// `claimed` has the paths at which the slot has a volume already. A standalone container gets all volumes, as in
    /// Docker.
    static func subdirectories(
        among planned: [Mount], of request: ContainerRequest, claimed: Set<String> = []
    ) -> [String: String] {
        guard request.standalone == nil else { return [:] }
        let requested = Set((request.spec.mounts ?? []).map(\.mountPoint))
        var found: [String: String] = [:]
        for path in planned.map(\.mountPoint).sorted() where !requested.contains(path) && !claimed.contains(path) {
            let above = planned.filter { path.hasPrefix($0.mountPoint + "/") && found[$0.mountPoint] == nil }
            guard let parent = above.max(by: { $0.mountPoint < $1.mountPoint }), requested.contains(parent.mountPoint),
                keepsFiles(parent)
            else { continue }
            found[path] = parent.mountPoint
        }
        return found
    }

    private static func keepsFiles(_ mount: Mount) -> Bool {
        let options = mount.volumeOptions?.driverConfig?.options ?? [:]
        return mount.readOnly != true && mount.type != "tmpfs" && options["type"] != "tmpfs"
            && !MountOptionList.split(options["o"] ?? "").contains("ro")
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
