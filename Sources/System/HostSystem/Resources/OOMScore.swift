import Glibc

/// The two ends of the order in which the kernel kills for memory. Containers lie between them.
package enum OOMScore {
    /// Of the daemon, the keeper and containerd.
    package static let protected: Int = -900
    /// Begins the shell script of a build, a backup or a copy, which can be repeated and so is killed first.
    package static let expendableShell: String = "{ echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null"

    package static var own: Int { of(getpid()) ?? 0 }

    /// Nil if the process is gone.
    package static func of(_ process: Int32) -> Int? { Int(SystemFile.text("/proc/\(process)/oom_score_adj")) }

    /// Leaves the process free to lower its score again: one that is written with CAP_SYS_RESOURCE becomes its minimum.
    package static func set(_ score: Int, of process: Int32) {
        func write() -> Bool { SystemFile.write(String(score), to: "/proc/\(process)/oom_score_adj") }
        if !withoutResourceCapability(write) { _ = write() }
    }

    /// Capabilities belong to the calling thread. Swift's Glibc does not declare these two calls.
    private static func withoutResourceCapability(_ body: () -> Bool) -> Bool {
        typealias Call = @convention(c) (UnsafeMutablePointer<UInt32>, UnsafeMutablePointer<UInt32>) -> Int32
        guard let getter = unsafe dlsym(nil, "capget"), let setter = unsafe dlsym(nil, "capset") else { return body() }
        let get = unsafe unsafeBitCast(getter, to: Call.self)
        let set = unsafe unsafeBitCast(setter, to: Call.self)
        let (version, capability): (UInt32, UInt32) = (0x2008_0522, 1 << 24)
        var (header, sets): ([UInt32], [UInt32]) = ([version, 0], Array(repeating: 0, count: 6))
        guard unsafe get(&header, &sets) == 0 else { return body() }
        var reduced: [UInt32] = sets
        // The first word is the lower half of the effective set.
        reduced[0] &= ~capability
        _ = unsafe set(&header, &reduced)
        defer { _ = unsafe set(&header, &sets) }
        return body()
    }

    /// Has no effect without CAP_SYS_RESOURCE. A score that the operator has lowered stays.
    ///
    /// It also locks the code in memory as it is used. The kernel drops all other code before it kills anything, and a
    /// daemon that has to read itself from disk for each step can neither answer nor end the shortage.
    package static func protectThisProcess() {
        if own >= 0 { SystemFile.write(String(protected), to: "/proc/self/oom_score_adj") }
        mlockall(MCL_CURRENT | MCL_ONFAULT)
    }
}
