import APITypes
import Compose
import Diagnostics
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Simulation

/// `stack deploy --wait --prune` exits with 0 exactly when the swarm ends as the file says, and works.
@Suite struct StatusTests {
    @Test(arguments: [1, 832, 965])
    func `the status tells the truth`(seed: UInt64) { _ = Seeds.play([seed], Self.compare) }

    @Test func `the status tells the truth for many seeds`() throws {
        let seeds = try Seeds.chosen()
        let successes = Seeds.play(seeds, Self.compare)
        print("status 0: \(successes.count { $0 }) of \(successes.count) seeds")
        if seeds.count >= Seeds.usual.count { #expect(successes.contains(true) && successes.contains(false)) }
    }

    /// Returns whether the status was 0.
    private static func compare(seed: UInt64, _ change: DrawnChange) throws -> Bool {
        var direct = try SimulatedSwarm(seed: seed, workers: change.workers)
        var edited = direct
        try edited.deploy(Deployment(change.first, over: edited.store))
        let update = try Deployment(change.second, over: edited.store, prunes: true, waits: true)
        let refusal = try edited.deploy(update)
        let objections = (refusal.map { ["refused: \($0)"] } ?? []) + update.shortfalls + waitFailures(update, edited)

        // A file that a new swarm refuses has no state to compare with.
        guard try direct.deploy(Deployment(change.second, over: direct.store)) == nil else {
            guard objections.isEmpty, update.shortfalls.isEmpty else { return false }
            throw Violation(text: "status 0 for a file that a new swarm refuses")
        }
        let faults = try differences(edited, direct, update) + idleServices(update, edited)
        guard objections.isEmpty != faults.isEmpty else { return objections.isEmpty }
        let report = ["the command says:"] + objections + ["the swarm shows:"] + faults + [edited.history]
        throw Violation(text: report.joined(separator: "\n"))
    }

    /// What the client's judge makes of the swarm at rest, when all deadlines have passed.
    private static func waitFailures(_ update: Deployment, _ swarm: SimulatedSwarm) -> [String] {
        let store = swarm.store
        let date = swarm.world.clocks(of: 0).1
        var judge = ServiceJudge(store, at: date)
        let services = store.services.sorted.map { stored in
            var service = stored.withoutUpdate(endedIn: update.state.services.first { $0.id == stored.id })
            service.serviceStatus = ServiceStatus(runningTasks: 0, desiredTasks: 0, completedTasks: 0)
            service.serviceStatus?.verdict = judge.verdict(of: stored)
            return service
        }
        let current = store.tasks.sorted.filter { task in
            let node = task.nodeID.flatMap { store.nodes[$0] }
            return task.serviceID.flatMap { store.services[$0] }.map { task.isUpToDate(with: $0, on: node) } == true
        }
        let progress = ServiceProgress.all(
            services, tasks: store.tasks.sorted, current: Set(current.map(\.id)), nodes: store.nodes.sorted)
        var seen: [String: ServiceProgress] = [:]
        for service in update.specs.services { seen[service.key] = progress[service.spec.name] }
        var rollout = StackRollout(update.specs, update.plan, over: update.state, awaitsAll: true)
        for _ in 0...update.specs.services.count {
            for key in rollout.next() { rollout.receive(.applied(key)) }
            rollout.receive(.observed(seen))
        }
        let unreachable = seen.filter { $0.value.verdict?.failsDeployment(of: $0.value.service.spec) == true }.keys
        return rollout.failures.map { "\($0.key): \($0.reason)" } + unreachable.map { "\($0) is unreachable" }
            + (rollout.rolling + rollout.waiting.map(\.key)).map { "\($0) has not converged" }
    }

    /// How the swarm differs from one that got only the second file. The labels of networks and volumes do not count.
    private static func differences(_ edited: SimulatedSwarm, _ direct: SimulatedSwarm, _ update: Deployment) throws
        -> [String]
    {
        let found = try SwarmFacts(edited)
        let expected = try SwarmFacts(direct)
        var lines = found.specifications.symmetricDifference(expected.specifications)
        for network in update.specs.networks {
            // Without a subnet, a file leaves the management of addresses to the swarm.
            let free = ["Labels"] + (network.ipamOptions?.configs == nil ? ["IPAMOptions"] : [])
            lines = lines.filter { line in !free.contains { line.hasPrefix("\(network.name).\($0)") } }
        }
        for (name, settings) in found.volumes {
            lines.formUnion(
                settings.symmetricDifference(expected.volumes[name] ?? settings).filter {
                    $0.hasPrefix("\(name) driver")
                })
        }
        return lines.sorted()
    }

    /// The services that lack a container of their version, as the simulated nodes show them.
    private static func idleServices(_ update: Deployment, _ swarm: SimulatedSwarm) -> [String] {
        let running = swarm.world.nodes.flatMap(\.containers.values).filter { $0.info.state == .running }
            .compactMap { swarm.store.tasks[$0.task] }
        return swarm.store.services.sorted.compactMap { service in
            let own = running.filter { $0.serviceID == service.id }
            let isOutdated = own.contains { task in
                !task.isUpToDate(with: service, on: task.nodeID.flatMap { swarm.store.nodes[$0] })
            }
            let isShort = service.spec.isGlobal ? own.isEmpty : service.spec.replicas > own.count
            let isPending = swarm.store.tasks(ofService: service.id).contains {
                $0.desiredState <= .complete && $0.status.state < .running
            }
            return isOutdated || isPending || isShort && !service.spec.isJob
                ? "\(service.spec.name) does not work" : nil
        }
    }
}
