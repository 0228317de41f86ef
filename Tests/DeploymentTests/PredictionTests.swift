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

    private struct Event: Hashable {
        let kind: Kind
        let service: String

        var description: String { "\(kind.rawValue) of \(service)" }

        static func all(_ kind: Kind, _ services: some Sequence<String>) -> [Event] {
            services.map { Event(kind: kind, service: $0) }
        }
    }

    private static let kinds: [Kind] = [.outage, .pending, .secondWriter]
    private static let timingsMax: UInt64 = 24

    /// Seed 100 prunes a network that a task still uses, and 390 puts a shared volume in an exclusive one's place.
    /// In 381 the order of two placements matters, and in 971 a volume passes between two updates.
    @Test(arguments: [100, 381, 390, 971])
    func `the rehearsal is right`(seed: UInt64) { _ = Seeds.play([seed], Self.compare) }

    @Test func `the rehearsal is right for many seeds`() throws {
        let seeds: ClosedRange<UInt64> = try Seeds.chosen()
        let outcomes: [Set<Kind>] = Seeds.play(seeds, Self.compare)
        for kind in Self.kinds {
            let count: Int = outcomes.count { $0.contains(kind) }
            print("\(kind.rawValue): \(count) of \(seeds.count) seeds")
            if seeds.count >= Seeds.usual.count { #expect(count > 0 && count < outcomes.count, "\(kind.rawValue)") }
        }
    }

    /// Deploys the second file, and then drains or loses a node. Returns the kinds of findings that came true.
    private static func compare(seed: UInt64, _ change: DrawnChange) throws -> Set<Kind> {
        var swarm: SimulatedSwarm = try SimulatedSwarm(seed: seed, workers: change.workers)
        try swarm.deploy(Deployment(change.first, over: swarm.store))
        let update: Deployment = try Deployment(
            change.second, over: swarm.store, prunes: change.prunes, waits: change.waits)
        let steps: String = update.request.steps.map(describe).joined(separator: ", ")
        let found: Set<Kind> = try check(swarm.rehearsal.play(update.request), steps, swarm) { try $0.deploy(update) }

        let index: Int = Int(seed / 4) % (change.workers + 1)
        var node: Node = try #require(swarm.store.nodes[swarm.world.nodes[index].id])
        node.spec.availability = "drain"
        let drain: RehearsalRequest = RehearsalRequest([.updateNode(id: node.id, spec: node.spec)])
        if seed % 4 == 0, index > 0 {
            _ = try check(swarm.rehearsal.play(losing: node.id), "lose \(node.id) after the first file", swarm) {
                try $0.lose(index)
                return nil
            }
        } else if seed % 2 == 0 {
            _ = try check(swarm.rehearsal.play(drain), "drain \(node.id) after the first file", swarm) {
                try $0.play(drain)
            }
        }
        return found
    }

    /// Everything that happens must be predicted. What is predicted must happen, but can depend on a race between
    /// two tasks, so the change is played with other timings until it has, in the end with one slow service.
    private static func check(
        _ report: RehearsalReport, _ steps: String, _ start: SimulatedSwarm,
        play: (inout SimulatedSwarm) throws -> SwarmError?
    ) throws -> Set<Kind> {
        let predicted: Set<Event> = Set(
            report.findings.filter { kinds.contains($0.kind) }.flatMap { Event.all($0.kind, $0.services) })
        var unseen: Set<Event> = predicted
        var swarm: SimulatedSwarm = start
        func failure(_ text: String) -> Violation {
            let findings: [String] = report.findings.map { "\($0.severity) \($0.kind.rawValue): \($0.text)" }
            return Violation(text: ([text, "steps: \(steps)"] + findings + [swarm.history]).joined(separator: "\n"))
        }
        if let reason = report.incomplete { throw failure("incomplete: \(reason)") }
        for timing in 0..<timingsMax {
            swarm = start
            let racing: [String] = timing < timingsMax / 2 ? [] : unseen.map(\.service).sorted()
            swarm.varyTiming(timing, slowService: racing.isEmpty ? nil : racing[Int(timing) % racing.count])
            swarm.watch.start()
            let refusal: SwarmError? = try play(&swarm)
            guard report.findings(.refusal).isEmpty == (refusal == nil) else {
                throw failure("refusal seen: \(refusal?.description ?? "none")")
            }
            // The report of a refused change has no effects.
            if refusal != nil { return [] }
            let watch: ContainerWatch = swarm.watch
            let seen: Set<Event> = Set(
                Event.all(.outage, watch.outages) + Event.all(.pending, watch.pending)
                    + Event.all(.secondWriter, watch.secondWriters))
            // A rehearsal need not repeat what was wrong before.
            let missed: Set<Event> = seen.subtracting(predicted).subtracting(Event.all(.pending, watch.pendingAnyway))
            guard missed.isEmpty else { throw failure("not predicted: \(missed.map(\.description).sorted())") }
            unseen.subtract(seen)
            if unseen.isEmpty { return Set(predicted.map(\.kind)) }
        }
        throw failure("predicted, but not seen: \(unseen.map(\.description).sorted())")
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
