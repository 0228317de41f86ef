import SwarmCore
import SwarmModel

/// How a directory of this node becomes read-only in a container: with all that is mounted below it, as in Docker since
/// its API 1.44, unless the mount's options say otherwise.
enum ReadOnlyMount {
    /// Whether this kernel can do that in one step, mount_setattr(2).
    static let reachesBelow = KernelRelease.isAtLeast("5.12")

    /// - Parameter reachesBelow: as this kernel can.
    /// - Returns: runc's options; none for what can be written.
    /// - Throws: Docker's words for options that contradict each other.
    static func options(
        for mount: Mount, reachesBelow: Bool = ReadOnlyMount.reachesBelow
    ) throws(SwarmError) -> [String] {
        let isShallow = mount.bindOptions?.readOnlyNonRecursive == true
        let isForced = mount.bindOptions?.readOnlyForceRecursive == true
        let isReadOnly = mount.readOnly == true
        for (isWrong, words) in [
            (isShallow && !isReadOnly, "!ReadOnly && BindOptions.ReadOnlyNonRecursive"),
            (isForced && !isReadOnly, "!ReadOnly && BindOptions.ReadOnlyForceRecursive"),
            (isShallow && isForced, "ReadOnlyNonRecursive && BindOptions.ReadOnlyForceRecursive"),
        ] where isWrong {
            throw SwarmError(.invalidArgument, "mount options conflict: " + words)
        }
        guard isReadOnly else { return [] }
        guard reachesBelow else {
            if isForced {
                throw SwarmError(
                    .invalidArgument, "recursively read-only mounts need Linux 5.12: leave ReadOnlyForceRecursive out")
            }
            return ["ro"]
        }
        // A runc that does not know the second word makes at least the mount itself read-only.
        return isShallow ? ["ro"] : ["ro", "rro"]
    }
}
