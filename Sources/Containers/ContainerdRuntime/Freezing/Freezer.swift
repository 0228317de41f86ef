import HostSystem
import SwarmCore

/// The kernel's freezer of one control group, in either layout.
///
/// A backup uses it without containerd. So a shell can thaw the group, and containerd's state is right afterwards.
struct Freezer: Sendable, Equatable {
    let directory: String
    let isUnified: Bool

    private var file: String { directory + (isUnified ? "/cgroup.freeze" : "/freezer.state") }
    private var thawed: String { isUnified ? "0" : "THAWED" }

    /// Whether every process has stopped, which takes a moment after ``freeze()``.
    var isFrozen: Bool {
        guard isUnified else { return TextFile.read(file) == "FROZEN\n" }
        return TextFile.read(directory + "/cgroup.events")?.split(separator: "\n").contains("frozen 1") == true
    }

    var isThawed: Bool { TextFile.read(file).map { $0 == thawed + "\n" } ?? true }

    /// Returns false if the kernel refused.
    func freeze() -> Bool { set(isUnified ? "1" : "FROZEN") }
    /// It can fail only for a group that is gone.
    func thaw() { _ = set(thawed) }

    /// Thaws the groups when this process ends, or after `limit`.
    static func watchdog(for freezers: [Freezer], limit: Duration) throws(SwarmError) -> Watchdog {
        try Watchdog(
            #"while [ $# -gt 0 ]; do echo "$1" > "$2"; shift 2; done"#, freezers.flatMap { [$0.thawed, $0.file] },
            limit: limit)
    }

    private func set(_ value: String) -> Bool { SystemFile.write(value, to: file) }
}
