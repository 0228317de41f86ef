import APITypes
import Admission
import Dispatching
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Diagnostics

/// Work is in proportion to the input, for each row of `Scripts/bench.d/growth.txt`.
@Suite struct GrowthTests {
    @Test func `the counter tells a square from a line`() {
        func steps(_ size: Int) -> Int {
            StepCounter.steps { _ = (0..<size).map { row in (0..<size).map { [row, $0] } } }
        }
        #expect(steps(200) > 50 * steps(20))
        #expect(GrowthRow.all.count > 30)
    }

    @Test(arguments: GrowthRow.all)
    func `ten times the usual size takes at most 15 times the steps`(row: GrowthRow) throws {
        try compare(row, row.usual, 10 * row.usual)
    }

    @Test(arguments: GrowthRow.all.filter { !$0.flags.contains("copies") && $0.limit >= 20 * $0.usual })
    func `the limit takes at most 15 times the steps of its tenth`(row: GrowthRow) throws {
        // Beyond this, a square has long shown.
        let size = min(row.limit, 1024)
        try compare(row, (size + 9) / 10, size, countsObjects: false)
    }

    @Test(arguments: [
        ("mounts", SwarmLimit.mounts), ("constraints", .constraints), ("preferences", .preferences),
        ("platforms", .platforms), ("generic-resources", .genericResources), ("aliases", .aliases),
    ])
    func `a list cannot grow beyond its limit, but a stored one deploys again`(name: String, limit: SwarmLimit) throws {
        let row = try #require(GrowthRow.all.first { $0.name == name })
        #expect(row.limit == limit.maximum)
        var stage = RehearsalStage(nodes: 1)
        for network in try row.networks(1) { stage.deploy(.createNetwork(spec: network)) }
        func refusal(_ size: Int) throws -> String? {
            var spec = try row.services(size)[0]
            spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 0))
            return stage.play(spec).findings(.refusal).first?.text
        }
        #expect(try refusal(limit.maximum + 2)?.contains("exceeds the limit of \(limit.maximum)") == true)
        var stored = Service(id: "s1", spec: try row.services(limit.maximum + 2)[0])
        stored.spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 0))
        stage.commit([.create(.service(stored))])
        #expect(try refusal(limit.maximum + 2) == nil)
        #expect(try refusal(limit.maximum + 3) != nil)
    }

    private func compare(_ row: GrowthRow, _ small: Int, _ large: Int, countsObjects: Bool = true) throws {
        // The first run also fills caches.
        _ = try steps(row, 1, countsObjects)
        let (few, many) = (try steps(row, small, countsObjects), try steps(row, large, countsObjects))
        #expect(many <= 15 * few, "\(small) items take \(few) steps, and \(large) take \(many)")
    }

    /// Plans and deploys the row, reads the result in every way, and updates it.
    ///
    /// The creation of a network or a secret reads all others of its kind. Without `countsObjects`, they exist already.
    private func steps(_ row: GrowthRow, _ size: Int, _ countsObjects: Bool) throws -> Int {
        var stage = RehearsalStage(nodes: 3)
        let caller = row.flags.contains("admin") ? .daemon : Principal(.daemon, role: .deployer, stacks: ["shop"])
        var review = DeploymentReview()
        (review.networks, review.secrets) = (try row.networks(size), try row.secrets(size))
        (review.configs, review.services) = (try row.configs(size), try row.services(size))
        let services = review.services ?? []
        var writes: [RehearsalRequest.Step] = (review.networks ?? []).map { .createNetwork(spec: $0) }
        writes += (review.secrets ?? []).map { .secret(spec: $0) }
        writes += (review.configs ?? []).map { .config(spec: $0) }
        if !countsObjects {
            for step in writes { stage.deploy(step, settles: false) }
            writes = []
        }
        writes += services.map { .service(spec: $0) }
        let updates: [RehearsalRequest.Step] = services.map { old in
            var spec = old
            spec.taskTemplate.forceUpdate = 1
            return .service(spec: spec)
        }
        var reports: [RehearsalReport] = []
        let count: Int = try StepCounter.steps {
            _ = review.verdicts(in: stage.store, for: caller)
            var rehearsal = Rehearsal(stage.store, at: stage.time, for: caller)
            for step in writes {
                if let request = rehearsal.request(for: step) { rehearsal.submit(request, for: step, as: caller) }
            }
            reports.append(rehearsal.finish())
            let (store, later) = (rehearsal.store, stage.time + .seconds(600))
            guard reports[0].findings(.refusal).isEmpty else { return }
            try read(store, at: later)
            reports.append(Rehearsal(store, at: later, for: caller).play(RehearsalRequest(updates)))
        }
        #expect(reports.flatMap { $0.findings(.refusal) }.map(\.text).prefix(1) == [])
        return count
    }

    /// What dispatch, `explain`, `doctor`, the lists and the metrics ask.
    private func read(_ store: ObjectStore, at now: Timestamp) throws {
        for node in store.nodes.sorted {
            _ = Assignment(of: store, node: node.id)
            _ = VolumeDispatch(store).named(among: store.volumes.all.map(\.name), on: node)
        }
        _ = try Explainer(store, at: now).explain("shop", kind: .stack)
        _ =
            VolumeChecks(node: "n1", tasks: store.tasks(onNode: "n1"), store: store, missingPrograms: [], at: now)
            .findings
        let facts = VolumeFacts(store)
        for volume in store.volumes.all {
            let health = VolumeHealth(of: volume, facts)
            _ = (health.backupDue, health.verificationDue, health.failedBackup, health.tasks)
        }
    }
}
