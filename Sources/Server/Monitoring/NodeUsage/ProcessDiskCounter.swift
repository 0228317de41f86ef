/// A container's disk traffic as the sum of its processes', for kernels that count none for its cgroup.
///
/// Under cgroup v1, newer kernels count a disk only once some cgroup has a limit on it.
struct ProcessDiskCounter: Sendable, Equatable {
    private static let maximumProcesses = 64

    private(set) var readBytes: UInt64 = 0
    private(set) var writtenBytes: UInt64 = 0
    private var lastRead: UInt64 = 0
    private var lastWritten: UInt64 = 0

    /// `processes` is the container's `cgroup.procs`.
    mutating func update(processes: KernelText?, root: String) {
        var (read, written): (UInt64, UInt64) = (0, 0)
        for line in (processes?.lines ?? []).prefix(Self.maximumProcesses) {
            guard let counts = KernelText(path: "\(root)/proc/\(KernelText.string(line))/io") else { continue }
            read &+= counts["read_bytes: "] ?? 0
            written &+= counts["write_bytes: "] ?? 0
        }
        // A process's counts pass to its parent. The sum falls only if the parent is outside, as that of an exec is.
        readBytes &+= read - min(read, lastRead)
        writtenBytes &+= written - min(written, lastWritten)
        (lastRead, lastWritten) = (read, written)
    }
}
