import SwarmCore
import SwarmModel
import SwarmNode

/// What `GET /info` says of the limits that the kernel can enforce.
extension NodeFacts {
    func enforces(_ kind: LimitKind) -> JSONValue { .bool(!unenforcedLimits.contains(kind)) }

    /// These have Docker's words, which users search for.
    var limitWarnings: [String] {
        let names: [(LimitKind, String)] = [
            (.memory, "memory limit"), (.swap, "swap limit"), (.cpu, "cpu cfs quota"), (.cpu, "cpu cfs period"),
            (.cpuShares, "cpu shares"), (.cpuset, "cpuset"), (.pids, "pids limit"),
        ]
        return names.filter { unenforcedLimits.contains($0.0) }.map { "WARNING: No \($0.1) support" }
    }
}
