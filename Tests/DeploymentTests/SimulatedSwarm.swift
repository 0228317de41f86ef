import APITypes
import Compose
import Diagnostics
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

@testable import Simulation

/// A simulated swarm without faults, with one manager, and a client that deploys into it.
struct SimulatedSwarm {
    private static let second: Int64 = 1_000_000_000
    /// Longer than any delay in a drawn file.
    private static let quietSeconds: Int64 = 12
    private static let restSecondsMax: Int64 = 900

    private(set) var world: World
    var watch: ContainerWatch = ContainerWatch()

    var store: ObjectStore { world.checker.truth }
    var rehearsal: Rehearsal { Rehearsal(store, at: world.clocks(of: 0).1, for: .daemon) }

    init(seed: UInt64, workers: Int) throws {
        var plan: WorldPlan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (1, workers, false, false)
        world = World(seed: seed, plan: plan)
        world.calm()
        world.begin()
        try world.advance(by: 3 * Self.second)
    }

    /// Sends the writes until one is refused, waits for the swarm to come to rest, and returns that refusal.
    @discardableResult
    mutating func play(_ request: RehearsalRequest, dataFrom specs: StackSpecs? = nil) throws -> SwarmError? {
        var refusal: SwarmError?
        for step in request.steps where refusal == nil {
            if step == .wait { try rest() } else { refusal = try send(step, specs) }
        }
        try rest()
        return refusal
    }

    @discardableResult mutating func deploy(_ deployment: Deployment) throws -> SwarmError? {
        try play(deployment.request, dataFrom: deployment.specs)
    }

    /// Gives pulls, starts, stops and messages other durations.
    mutating func varyTiming(_ variant: UInt64, slowService: String?) {
        world.slowService = slowService
        world.generator = SeededGenerator(seed: world.generator.next() &+ variant)
    }

    mutating func lose(_ node: Int) throws {
        world.crash(node, losingContainers: true)
        try advance(by: 40 * Self.second)
        try rest()
    }

    private mutating func send(_ step: RehearsalRequest.Step, _ specs: StackSpecs?) throws -> SwarmError? {
        while true {
            var request: ControlRequest
            do throws(SwarmError) {
                guard let found = try step.request(in: store) else { return nil }
                request = found
            } catch { return error }
            // A step has no data.
            if case .createSecret(let spec) = request {
                request = .createSecret(specs?.secrets.first { $0.name == spec.name } ?? spec)
            } else if case .createConfig(let spec) = request {
                request = .createConfig(specs?.configs.first { $0.name == spec.name } ?? spec)
            }
            let ticket: UInt64 = world.clients.begin(.other, at: 0)
            let refused: Int = world.clients.refused
            try world.step(0, .request(ticket: ticket, request, freshTokens: nil))
            let deadline: Int64 = world.now + 10 * Self.second
            repeat {
                guard world.now < deadline else { throw Violation(text: "the leader does not answer \(step)") }
                try advance(by: 1_000_000)
            } while world.clients.open[ticket] != nil
            let error: SwarmError? = world.clients.refused > refused ? world.clients.lastError : nil
            let isRetried: Bool = error.map { $0.code == .outdatedVersion || awaitsLeavingTasks(request) } ?? false
            // The client waits for the planner to free a port, which takes less than this.
            try advance(by: 20_000_000)
            if !isRetried { return error }
        }
    }

    /// The daemon's route repeats the removal of a network while only stopping tasks use it.
    private func awaitsLeavingTasks(_ request: ControlRequest) -> Bool {
        guard case .removeNetwork(let id) = request, store.networks.contains(id) else { return false }
        return !store.services.sorted.contains { $0.networkTargets.contains(id) }
            && store.tasks(onNetwork: id).allSatisfy { $0.status.state.isTerminal || $0.desiredState > .running }
    }

    /// Runs until nothing is written any more, also after the deadlines of updates and drains.
    private mutating func rest() throws {
        let deadline: Int64 = world.now + Self.restSecondsMax * Self.second
        var (index, since, hasSkipped): (UInt64, Int64, Bool) = (store.index, world.now, false)
        while world.now < deadline {
            try advance(by: Self.second)
            if store.index != index { (index, since, hasSkipped) = (store.index, world.now, false) }
            let isDone: Bool = world.unsettled() == nil
            guard world.now - since >= (isDone ? 2 : Self.quietSeconds) * Self.second else { continue }
            if isDone || hasSkipped { return }
            watch.noteDeadlines()
            Outage.skip(.seconds(1800), in: &world)
            (since, hasSkipped) = (world.now, true)
        }
        throw Violation(text: "the swarm does not come to rest: \(world.unsettled() ?? "")\n\(history)")
    }

    private mutating func advance(by nanoseconds: Int64) throws {
        let end: Int64 = world.now + nanoseconds
        while let next = world.agenda.next?.nanoseconds, next <= end {
            try world.advance(to: next)
            for (node, container) in watch.observe(world) where container.needsHealthCheck {
                world.becomeHealthy(container.info.id, on: node)
            }
        }
        try world.advance(to: end)
    }

    var history: String { watch.lines.suffix(120).joined(separator: "\n") }
}

extension SimulatedNode.Container {
    /// The simulator passes only the probes of `health.*` by itself.
    fileprivate var needsHealthCheck: Bool { info.health != .healthy && info.request?.spec.healthcheck != nil }
}
