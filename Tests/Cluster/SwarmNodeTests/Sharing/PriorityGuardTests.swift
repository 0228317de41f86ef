import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// On one node with 4 CPUs. Stack `a` tries to get ahead of stack `b`.
struct PriorityGuardTests {
    private var swarm = PlacementSwarm(nodes: 1)
    private let low = ["placement.priority": "-10"]

    private static func global(_ spec: inout ServiceSpec) { spec.mode = ServiceMode(global: GlobalMode()) }

    private mutating func holdToLowPriority() throws {
        try swarm.setPolicy("a") { $0.maxPriority = -10 }
        (swarm.principal.role, swarm.principal.stacks) = (.deployer, ["a", "b"])
    }

    private mutating func setAvailability(_ value: String) throws {
        try swarm.changeNode("n1") { $0.spec.availability = value }
    }

    // MARK: Global services

    @Test(arguments: ["a_agent", "b_agent"])
    mutating func `a global service gets its room on a node that arrives`(name: String) throws {
        try setAvailability("drain")
        try swarm.deploy("a_work", cpus: 4)
        try swarm.deploy(name, cpus: 1, Self.global)
        try setAvailability("active")
        #expect(swarm.counts(name) == [1] && swarm.counts("a_work") == [0])
    }

    @Test(arguments: [(3, "0", "a"), (1, "10", "a"), (1, "-1", "b")] as [(Int64, String, String)])
    mutating func `global mode passes no higher priority, and no share with a large task`(
        cpus: Int64, priority: String, winner: String
    ) throws {
        try setAvailability("drain")
        try swarm.deploy("a_work", ["placement.priority": priority], cpus: 4)
        try swarm.deploy("b_agent", cpus: cpus, Self.global)
        try setAvailability("active")
        #expect(swarm.held == winner)
    }

    @Test mutating func `a global service is preempted, and returns`() throws {
        try swarm.deploy("a_agent", low, cpus: 2, Self.global)
        try swarm.job("b_job", 1, cpus: 4)
        #expect(swarm.held == "b")
        try swarm.finishOldest()
        #expect(swarm.counts("a_agent") == [1])
    }

    @Test mutating func `a replica is preempted before a global task of its priority`() throws {
        try swarm.deploy("a_work", low, cpus: 2)
        try swarm.deploy("a_agent", low, cpus: 2, Self.global)
        try swarm.job("b_job", 1, cpus: 2)
        #expect(swarm.counts("a_agent") == [1] && swarm.counts("a_work") == [0])
    }

    // MARK: The queue

    @Test mutating func `a sticky slot gains no place in the queue`() throws {
        try setAvailability("drain")
        try swarm.deploy("a_web", ["placement.sticky": "true"], cpus: 4)
        try swarm.deploy("b_web", ["placement.priority": "1"], cpus: 4)
        try setAvailability("active")
        #expect(swarm.held == "b")
    }

    @Test mutating func `an update that takes more room waits for its turn`() throws {
        try swarm.deploy("a_web", cpus: 1)
        try swarm.job("c_job", 1, cpus: 3)
        try swarm.deploy("b_web", ["placement.priority": "1"], cpus: 3)
        try swarm.update("a_web") { $0.taskTemplate.resources?.reservations?.nanoCPUs = 4_000_000_000 }
        try swarm.finishOldest()
        #expect(swarm.counts("a_web") == [1] && swarm.counts("b_web") == [1])
    }

    @Test mutating func `a task that waits for its own stack's job keeps no other stack out`() throws {
        try swarm.job("a_endless", 1, cpus: 1)
        try swarm.job("a_large", 1, cpus: 4)
        try swarm.job("a_small", 1, cpus: 1)
        #expect(swarm.held == "a")
        try swarm.submit(.removeService(id: try swarm.service("a_small").id))
        for number in 1...3 { try swarm.job("b_job\(number)", 1, cpus: 1) }
        #expect(swarm.held == "abbb")
    }

    @Test mutating func `held room counts for a stack's share, however many services ask for it`() throws {
        swarm.addNode()
        try swarm.job("c_endless", 2, cpus: 1)
        for name in ["a_one", "a_two"] { try swarm.job(name, 1, cpus: 4) }
        try swarm.job("b_job", 6, cpus: 1)
        #expect(swarm.held == "bbbcc")
    }

    // MARK: Preemption

    @Test mutating func `a sidecar that came later yields with its partner`() throws {
        try holdToLowPriority()
        try swarm.deploy("a_web", low)
        try swarm.deploy("a_side", ["sidecar.of": "web"], cpus: 4)
        #expect(swarm.counts("a_side") == [1])
        try swarm.deploy("b_web", cpus: 1)
        #expect(swarm.held == "b")
    }

    @Test mutating func `a task that stops slowly is the last choice`() throws {
        try swarm.deploy("a_quick", low, cpus: 2)
        try swarm.deploy("a_slow", low, cpus: 2) { $0.taskTemplate.containerSpec?.stopGracePeriod = 3600_000_000_000 }
        try swarm.deploy("b_web", cpus: 2)
        #expect(swarm.counts("a_slow") == [1] && swarm.counts("b_web") == [1])
    }

    @Test mutating func `a task does not preempt the service that it needs beside it`() throws {
        try swarm.create("cache", 1, low, cpus: 4)
        try swarm.create("web", 1, ["placement.with": "cache"], cpus: 1)
        #expect(swarm.held == "c" && swarm.store.tasks.count == 2)
    }

    @Test mutating func `a canary yields under a negative ceiling`() throws {
        try holdToLowPriority()
        try swarm.deploy("a_web", low.merging(["canary.steps": "50%:manual"]) { $1 }, cpus: 2)
        try swarm.update("a_web") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(swarm.held == "aa")
        try swarm.deploy("b_web", cpus: 4)
        #expect(swarm.held == "b")
    }

    @Test mutating func `a one-off command has its service's priority, and never runs twice`() throws {
        try holdToLowPriority()
        try swarm.deploy("a_web", low)
        try swarm.job("a_run", 1, cpus: 4, ["run.of": "a_web", "placement.priority": "100"])
        #expect(try swarm.store.priority(of: swarm.service("a_run").spec) == -10 && swarm.held == "aa")
        try swarm.job("b_job", 1, cpus: 4)
        #expect(swarm.held == "ab")
        try swarm.finishOldest()
        #expect(swarm.held == "a")
    }

    // MARK: Admission

    @Test mutating func `under a negative ceiling a service needs a priority, and its followers do not`() throws {
        try holdToLowPriority()
        #expect(swarm.refusal { try $0.deploy("a_web", cpus: 1) }.contains("set placement.priority to -10 or less"))
        try swarm.deploy("a_web", low, cpus: 1)
        try swarm.deploy("a_side", ["sidecar.of": "web"], cpus: 1)
        let job = try OneOffJob(OneOffCommand(["true"]), of: swarm.service("a_web"), id: "abcdef", in: swarm.store)
        try swarm.submit(.createService(job.spec, registryAuth: nil))
        #expect(swarm.holders.map { swarm.store.priority(of: $0) } == [-10, -10, -10])
    }

    enum Shield: CaseIterable {
        case sticky, primary, budget, volume, grace, drain

        func apply(to spec: inout ServiceSpec) {
            switch self {
            case .sticky: spec.set("placement.sticky", "true")
            case .primary: spec.set("primary.http", "80/primary")
            case .budget: spec.set("disruption.max", "1")
            case .volume: spec.mount("a_data")
            case .grace: spec.taskTemplate.containerSpec?.stopGracePeriod = 3600_000_000_000
            case .drain: spec.set("drain.min", "1h")
            }
        }
    }

    @Test(arguments: Shield.allCases)
    mutating func `a team adds no shield against preemption, and keeps one that it has`(shield: Shield) throws {
        try swarm.deploy("a_old", low, cpus: 1, shield.apply)
        try holdToLowPriority()
        let low = low
        #expect(swarm.refusal { try $0.deploy("a_new", low, cpus: 1, shield.apply) }.contains("must give way"))
        try swarm.update("a_old") { $0.taskTemplate.containerSpec?.image = "v2" }
        for count: UInt64 in [0, 1] { try swarm.update("a_old") { $0.mode.replicated?.replicas = count } }
        let growth = swarm.refusal {
            try $0.update("a_old") { $0.taskTemplate.resources?.reservations?.nanoCPUs = 2_000_000_000 }
        }
        #expect(growth.contains("must give way"))
    }

    @Test mutating func `an update without a reservation brings no shield to the tasks that still have one`() throws {
        try holdToLowPriority()
        try swarm.deploy("a_web", low, cpus: 4)
        let refusal = swarm.refusal {
            try $0.update("a_web") { spec in
                spec.taskTemplate.resources = nil
                spec.set("placement.sticky", "true")
            }
        }
        #expect(refusal.contains("must give way"))
    }

    @Test mutating func `what is above a new ceiling deploys again, and gains no room through a sidecar`() throws {
        try swarm.deploy("a_agent", cpus: 1, Self.global)
        try holdToLowPriority()
        try swarm.update("a_agent") { _ in }
        try swarm.deploy("a_log", ["sidecar.of": "agent"])
        #expect(swarm.refusal { try $0.deploy("a_side", ["sidecar.of": "agent"], cpus: 1) }.contains("[priority]"))
    }

    @Test mutating func `a rollback does not return to a priority above the ceiling`() throws {
        try swarm.deploy("a_web", ["placement.priority": "50"], cpus: 1)
        swarm.images["v2"] = .assigned
        try swarm.update("a_web") { spec in
            spec.taskTemplate.containerSpec?.image = "v2"
            spec.set("placement.priority", "0")
        }
        (swarm.principal.role, swarm.principal.stacks) = (.deployer, ["a"])
        var (service, options) = (try swarm.service("a_web"), ServiceUpdateOptions())
        options.rollback = true
        try swarm.submit(.updateService(id: service.id, version: service.version.index, service.spec, options))
        service = try swarm.service("a_web")
        #expect(service.spec.options.placementPriority == 0 && service.spec.taskTemplate.containerSpec?.image == "v1")
    }
}
