import Glibc
import HostSystem

/// What the kernel's choice of a victim counts of one process. All is zero if the process is gone.
struct ProcessMemory: Sendable {
    /// Without mapped files, which the kernel drops before it kills.
    let bytes: Int64
    /// With them, for a daemon that locks its code.
    let bytesWithFiles: Int64

    init(_ process: pid_t) {
        let status: String = SystemFile.text("/proc/\(process)/status")
        func size(_ key: String) -> Int64 { (SystemFile.number(after: "\n\(key):", in: status) ?? 0) << 10 }
        bytes = size("RssAnon") + size("RssShmem") + size("VmSwap") + size("VmPTE")
        bytesWithFiles = bytes + size("RssFile")
    }
}
