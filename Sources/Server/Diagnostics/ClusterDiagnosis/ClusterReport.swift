package import Reports
package import Store
import SwarmCore
package import SwarmModel

/// Turns the differences that persisted into the findings of `swarmctl doctor --cluster`.
package struct ClusterReport {
    static let maximumFindingsPerCheck = 20
    private static let checks: [Finding.Check] = [
        .nodes, .hosts, .clock, .paths, .mtu, .store, .assignments, .dns, .balancers, .forwarding, .policy,
    ]

    private let store: ObjectStore
    /// By message: equal differences of several nodes make one finding.
    private var differences: [String: (difference: Difference, nodes: Set<ObjectID>)] = [:]
    /// By check: how many nodes or paths it covered.
    private var counts: [Finding.Check: Int] = [:]

    package init(_ store: ObjectStore, nodes: DifferenceTracker<ObjectID>, paths: DifferenceTracker<NodePath>) {
        self.store = store
        for (node, state) in nodes.states {
            if let failure = state.failure {
                add(unreachable(node, failure), on: node)
            } else if let observation = state.observation {
                counts[.nodes, default: 0] += 1
                add(observation, on: node)
            }
        }
        for (path, state) in paths.states {
            guard [path.source, path.target].allSatisfy({ nodes.states[$0].map { $0.failure == nil } ?? false }) else {
                continue
            }
            if let failure = state.failure {
                var difference = Difference(
                    .paths, id: "", "the path to \(store.name(ofNode: path.target)) was not probed: \(failure)",
                    remedy: "run this check again")
                difference.status = .note
                add(difference, on: path.source)
            } else if let observation = state.observation {
                add(observation, on: path.source)
            }
        }
    }

    package func report(hostname: String) -> DoctorReport {
        let byCheck = Dictionary(grouping: differences.values.map(finding), by: \.check)
        let findings = Self.checks.flatMap { check -> [Finding] in
            let all = (byCheck[check] ?? []).sorted {
                ($0.status == .problem ? 0 : 1, $0.message) < ($1.status == .problem ? 0 : 1, $1.message)
            }
            var shown = Array(all.prefix(Self.maximumFindingsPerCheck))
            if all.count > shown.count {
                let rest = "\(all.count - shown.count) more findings are not shown"
                shown.append(.note(check, rest, remedy: "fix those above, and run this check again"))
            }
            guard !all.contains(where: { $0.status == .problem }), let summary = summary(of: check) else {
                return shown
            }
            return [.ok(check, summary)] + shown
        }
        return DoctorReport(hostname: hostname, nodeCount: store.nodes.count, findings: findings)
    }

    private mutating func add(_ observation: Observation, on node: ObjectID) {
        for check in observation.checks { counts[check, default: 0] += 1 }
        for difference in observation.differences { add(difference, on: node) }
    }

    private mutating func add(_ difference: Difference, on node: ObjectID) {
        differences["\(difference.check) \(difference.message)", default: (difference, [])].nodes.insert(node)
    }

    private func unreachable(_ node: ObjectID, _ failure: SwarmError) -> Difference {
        Difference(
            .nodes, id: "", (store.isUp(node) ? "no response" : "the node is down") + ": \(failure)",
            remedy: "run `swarmctl doctor` on that machine; if it is gone for good, run `swarmctl node rm \(node)`")
    }

    private func finding(_ difference: Difference, _ nodes: Set<ObjectID>) -> Finding {
        let names = nodes.map(store.name(ofNode:)).sorted()
        let list = Wording.list(names)
        var finding = Finding.problem(difference.check, "\(list): \(difference.message)", remedy: difference.remedy)
        (finding.status, finding.nodes) = (difference.status, names)
        return finding
    }

    /// Nil if the check applied to nothing.
    private func summary(of check: Finding.Check) -> String? {
        guard let count = counts[check] else { return nil }
        func counted(_ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
        return switch check {
        case .nodes: "\(counted("node")) responded"
        case .hosts: "`swarmctl doctor` finds no problem on \(counted("node"))"
        case .clock: "within \(ClockOffset.limit.components.seconds) s of this manager on \(counted("other node"))"
        case .paths:
            (counts[.mtu] == nil ? "control and gossip ports" : "control, gossip and VXLAN ports")
                + " are open on \(counted("path"))"
        case .mtu: "the largest overlay packet arrives on \(counted("path"))"
        case .store: "the same on \(counted("other manager"))"
        case .assignments: "as in the store on \(counted("node"))"
        case .dns: "service names resolve as in the store on \(counted("node"))"
        case .balancers: "the kernel's backends are as in the store on \(counted("node"))"
        case .forwarding: "the kernel's VXLAN entries are as in the store on \(counted("node"))"
        case .policy: "allow lists and quarantines are as in the store on \(counted("node"))"
        default: nil
        }
    }
}
