import CLinux
import SwarmModel

/// The parts of a seccomp filter that depend on the processor architecture.
struct SeccompArchitecture: Sendable {
    /// As a profile's `arches` conditions spell it.
    var name: String
    /// As libseccomp spells it.
    var native: String
    /// Other instruction sets that the kernel runs.
    var compatible: [String]
    /// System calls that only this architecture has and that Docker allows.
    var systemCalls: [String]

    /// runc compiles the filter for each instruction set at every start, so x32 is listed only if the kernel runs it.
    static let amd64 = SeccompArchitecture(
        name: "amd64", native: "SCMP_ARCH_X86_64",
        compatible: ["SCMP_ARCH_X86"] + (clinux_runs_x32() == 1 ? ["SCMP_ARCH_X32"] : []),
        systemCalls: ["arch_prctl", "modify_ldt"])

    static let arm64 = SeccompArchitecture(
        name: "arm64", native: "SCMP_ARCH_AARCH64", compatible: ["SCMP_ARCH_ARM"],
        systemCalls: [
            "arm_fadvise64_64", "arm_sync_file_range", "sync_file_range2", "breakpoint", "cacheflush", "set_tls",
        ])

    static let host = MachineArchitecture.imageName == arm64.name ? arm64 : amd64
}
