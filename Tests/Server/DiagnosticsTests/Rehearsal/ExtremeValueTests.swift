import APITypes
import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

/// An overflow stops the process, on one leader after another if the value is stored. `Scripts/fuzz extremes` tries
/// the same on a daemon.
@Suite struct ExtremeValueTests {
    /// Each number is ordinary or at an end of what validation accepts.
    private static func spec(_ name: String, using generator: inout SeededGenerator) -> ServiceSpec {
        func pick<Value>(_ values: Value...) -> Value { values[Int(generator.next() % UInt64(values.count))] }
        func duration() -> Int64 { pick(0, 1_000_000, 1 << 62, .max - 1, .max) }
        func amount() -> Int64 { pick(0, 0, 0, 8 << 20, 8 << 20, 1 << 62, .max) }
        func count() -> UInt64 { pick(0, 1, 1 << 63, .max) }
        func update() -> UpdateConfig {
            UpdateConfig(
                parallelism: count(), delay: duration(), failureAction: pick("pause", "continue", "rollback"),
                monitor: duration(), maxFailureRatio: pick(0, 1e-300, 1), order: pick("start-first", "stop-first"))
        }
        var spec: ServiceSpec = RehearsalStage.service(name, image: pick("v1", "v2", "v3"), replicas: 2)
        (spec.updateConfig, spec.rollbackConfig) = (update(), update())
        let units = GenericResource(discrete: DiscreteGenericResource(kind: "gpu", value: pick(.min, -1, .max)))
        spec.taskTemplate.resources = ResourceRequirements(
            limits: ResourceLimit(nanoCPUs: amount(), memoryBytes: amount(), pids: pick(.min, .max)),
            reservations: Resources(
                nanoCPUs: amount(), memoryBytes: amount(), genericResources: pick(nil, nil, [units, units])))
        spec.taskTemplate.restartPolicy = RestartPolicy(delay: duration(), maxAttempts: count(), window: duration())
        spec.taskTemplate.placement = Placement(maxReplicas: count())
        spec.taskTemplate.forceUpdate = count()
        spec.taskTemplate.containerSpec?.stopGracePeriod = duration()
        spec.labels?[ServiceOptionTable.prefix + "restart.max-delay"] = pick(nil, "24h")
        return spec
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `extreme services are deployed, updated, rolled back and moved`(seed: UInt64) throws {
        var (stage, generator) = (RehearsalStage(nodes: 2), SeededGenerator(seed: seed))
        for name in ["web", "db", "web"] {
            let spec: ServiceSpec = Self.spec(name, using: &generator)
            try spec.validate()
            stage.deploy(spec)
        }
        stage.deploy(.rollBackService(name: "web"))
        _ = stage.lose("n2")
        stage.deploy(stage.drain("n2"))
        #expect(stage.store.services.count == 2)
    }

    @Test(arguments: 1...16 as ClosedRange<UInt64>)
    func `their tasks fail, are explained, and get dates that clients can read`(seed: UInt64) throws {
        var (swarm, generator) = (TestSwarm(nodes: 2), SeededGenerator(seed: seed))
        swarm.create { $0 = Self.spec("web", using: &generator) }
        for round in 0..<3 {
            swarm.startTasks()
            if round == 1 { try swarm.update { $0 = Self.spec("web", using: &generator) } }
            swarm.stopTasks()
            if let task = swarm.store.tasks.sorted.first(where: \.isServing) { swarm.report(task, .failed) }
            swarm.advance(10)
            let dates: [Timestamp] =
                try swarm.explain(listsAll: true).findings.compactMap(\.until)
                + swarm.store.tasks.sorted.compactMap(\.startAfter)
            #expect(dates.compactMap { Timestamp($0.description) } == dates)
            #expect(try !swarm.explain("node1").findings.isEmpty)
        }
    }
}
