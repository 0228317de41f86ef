import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

extension PlacementSwarm {
    mutating func setPolicy(_ stack: String, _ change: (inout StackPolicy) -> Void) throws {
        var policy = StackPolicy()
        change(&policy)
        let (spec, old) = (
            try CustomResourceSpec(name: stack, policy), store.resource(ofKind: StackPolicy.kind, named: stack)
        )
        try submit(.resource(old.map { .update(id: $0.id, version: $0.version.index, spec) } ?? .create(spec)))
    }

    /// A service of the stack that its name begins with.
    @discardableResult mutating func deploy(
        _ name: String, _ options: [String: String] = [:], cpus: Int64 = 0,
        _ change: (inout ServiceSpec) -> Void = { _ in }
    ) throws -> String {
        try create(name, 1, options, cpus: cpus) { spec in
            spec.labels = (spec.labels ?? [:]).merging([StackLabel.namespace: String(name.prefix { $0 != "_" })]) { $1 }
            change(&spec)
        }
    }

    mutating func job(_ name: String, _ count: UInt64, cpus: Int64, _ options: [String: String] = [:]) throws {
        try deploy(name, options, cpus: cpus) {
            $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: count, totalCompletions: count))
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        }
    }

    /// The tasks that have a node and have not ended, in the order in which they got it.
    var holders: [SwarmTask] {
        store.tasks.sorted.filter { $0.status.state >= .assigned && !$0.status.state.isTerminal }
            .sorted { $0.status.timestamp < $1.status.timestamp }
    }

    /// The first letter of each holder's service.
    var held: String { String(holders.compactMap { $0.serviceName?.first }.sorted()) }

    mutating func finishOldest(_ count: Int = 1) throws {
        for _ in 0..<count {
            let (task, end) = (try #require(holders.first { $0.jobIteration != nil }), time)
            try change(task) { $0.status = TaskStatus(timestamp: end, state: .complete) }
        }
    }
}
