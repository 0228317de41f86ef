import SwarmCore

/// crun leaves an exec the protected OOM score of its shim. A dump that ran out of memory would then get the
/// container's server killed in its place.
enum ExecOOMScore {
    private static let maximumProcesses: Int = 64

    /// Also covers the children that the process has started by now, on a kernel that lists them.
    static func set(_ score: Int64, of process: ContainerProcess) {
        var waiting: [Int] = [process.pid]
        for _ in 0..<maximumProcesses {
            guard let pid = waiting.popLast() else { return }
            guard ContainerProcess(pid: pid, containerID: process.containerID).isAlive else { continue }
            // It may exit at any time.
            try? InPlaceFile.write(String(score), to: "/proc/\(pid)/oom_score_adj", syncs: false)
            waiting += (TextFile.read("/proc/\(pid)/task/\(pid)/children") ?? "").split(separator: " ").compactMap {
                Int($0)
            }
        }
    }
}
