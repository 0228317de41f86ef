import Glibc

/// The two ends of the order in which the kernel kills for memory. Containers lie between them.
package enum OOMScore {
    /// Of the daemon, the keeper and containerd.
    package static let protected: Int = -900
    /// Begins the shell script of a build, a backup or a copy, which can be repeated and so is killed first.
    package static let expendableShell: String = "{ echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null"

    package static var own: Int { Int(SystemFile.text("/proc/self/oom_score_adj")) ?? 0 }

    /// Has no effect without CAP_SYS_RESOURCE. A score that the operator has lowered stays.
    ///
    /// It also locks the code in memory as it is used. The kernel drops all other code before it kills anything, and a
    /// daemon that has to read itself from disk for each step can neither answer nor end the shortage.
    package static func protectThisProcess() {
        if own >= 0 { SystemFile.write(String(protected), to: "/proc/self/oom_score_adj") }
        mlockall(MCL_CURRENT | MCL_ONFAULT)
    }
}
