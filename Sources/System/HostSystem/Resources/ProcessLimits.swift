/// Shares out the processes and threads that the machine can have, so that a fork bomb leaves some for the others.
package enum ProcessLimits {
    /// Nil if the kernel cannot limit them.
    private static let capacity: Int64? = {
        let root = ResourceGroup("/")
        let files = ["/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max", root.file("pids.max", of: "pids")]
        return root.has("pids") ? files.compactMap { Int64(SystemFile.text($0)) }.min() : nil
    }()

    /// For a container or a build step without a limit of its own.
    package static var standard: Int64? { capacity.map { $0 / 3 } }

    /// Keeps a fifth from all containers together, unless the operator has limited their group.
    /// Returns false while the group does not exist.
    package static func limit(_ parent: ResourceGroup) -> Bool {
        guard let capacity, parent.path != "/" else { return true }
        let file: String = parent.file("pids.max", of: "pids")
        let present: String = SystemFile.text(file)
        if present == "max" { SystemFile.write(String(capacity - capacity / 5), to: file) }
        return !present.isEmpty
    }
}
