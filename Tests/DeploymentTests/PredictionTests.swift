import APITypes
import Compose
import Diagnostics
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Simulation

/// The simulator sees an outage, a pending task, a second writer or a refusal exactly when a rehearsal predicts it.
@Suite struct PredictionTests {
    private typealias Kind = RehearsalReport.Kind

    @Test(arguments: [1, 2]) func `the rehearsal is right`(seed: UInt64) { _ = Seeds.play([seed], Self.compare) }

    @Test func `the rehearsal is right for many seeds`() throws {
        let seeds: ClosedRange<UInt64> = try Seeds.chosen()
        let outcomes: [Set<Kind>] = Seeds.play(seeds, Self.compare)
        for kind in [Kind.outage, .pending, .secondWriter] {
            let count: Int = outcomes.count { $0.contains(kind) }
            print("\(kind.rawValue): \(count) of \(seeds.count) seeds")
            if seeds.count >= Seeds.usual.count { #expect(count > 0 && count < outcomes.count, "\(kind.rawValue)") }
        }
    }

    /// Deploys the second file, and then drains or loses a node. Returns the kinds of findings that came true.
    private static func compare(seed: UInt64, _ change: DrawnChange) throws -> Set<Kind> {
        var swarm: SimulatedSwarm = try SimulatedSwarm(seed: seed, workers: change.workers)
        try swarm.deploy(Deployment(change.first, over: swarm.store))
        var other: SimulatedSwarm = swarm
        let update: Deployment = try Deployment(
            change.second, over: swarm.store, prunes: change.prunes, waits: change.waits)
        let steps: String = update.request.steps.map(describe).joined(separator: ", ")
        let kinds: Set<Kind> = try check(swarm.rehearsal.play(update.request), steps, &swarm) { try $0.deploy(update) }

        let index: Int = Int(seed / 4) % (change.workers + 1)
        var node: Node = try #require(other.store.nodes[other.world.nodes[index].id])
        node.spec.availability = "drain"
        let drain: RehearsalRequest = RehearsalRequest([.updateNode(id: node.id, spec: node.spec)])
        if seed % 4 == 0, index > 0 {
            _ = try check(other.rehearsal.play(losing: node.id), "lose \(node.id) after the first file", &other) {
                try $0.lose(index)
                return nil
            }
        } else if seed % 2 == 0 {
            _ = try check(other.rehearsal.play(drain), "drain \(node.id) after the first file", &other) {
                try $0.play(drain)
            }
        }
        return kinds
    }

    private static func check(
        _ report: RehearsalReport, _ steps: String, _ swarm: inout SimulatedSwarm,
        play: (inout SimulatedSwarm) throws -> SwarmError?
    ) throws -> Set<Kind> {
        swarm.watch.start()
        let refusal: SwarmError? = try play(&swarm)
        var errors: [String] = report.incomplete.map { ["incomplete: \($0)"] } ?? []
        if report.findings(.refusal).isEmpty != (refusal == nil) {
            errors.append("refusal: seen \(refusal?.description ?? "none")")
        }
        // A client stops at the first refusal, while a rehearsal goes on to find the others.
        let watch: ContainerWatch = swarm.watch
        let seen: [(kind: Kind, services: Set<String>)] =
            refusal != nil
            ? [] : [(.outage, watch.outages), (.pending, watch.pending), (.secondWriter, watch.secondWriters)]
        for (kind, services) in seen {
            let predicted: Set<String> = Set(report.findings.filter { $0.kind == kind }.flatMap(\.services))
            guard predicted != services else { continue }
            errors.append("\(kind.rawValue): predicted \(predicted.sorted()), seen \(services.sorted())")
        }
        guard !errors.isEmpty else { return Set(seen.filter { !$0.services.isEmpty }.map(\.kind)) }
        let findings: [String] = report.findings.map { "\($0.severity) \($0.kind.rawValue): \($0.text)" }
        throw Violation(text: (errors + ["steps: \(steps)"] + findings + [swarm.history]).joined(separator: "\n"))
    }

    private static func describe(_ step: RehearsalRequest.Step) -> String {
        switch step {
        case .createNetwork(let spec): "network \(spec.name)"
        case .secret(let spec): "secret \(spec.name)"
        case .config(let spec): "config \(spec.name)"
        case .service(let spec): "service \(spec.name)"
        case .remove(let kind, let name): "remove \(kind.rawValue) \(name)"
        default: "\(step)"
        }
    }
}
