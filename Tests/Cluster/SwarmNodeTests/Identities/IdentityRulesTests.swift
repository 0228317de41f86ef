import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct IdentityRulesTests {
    private let options = ["container.identity": "true", "identity.audience": "vault"]
    private var swarm = PlacementSwarm(nodes: 2)

    init() throws { try swarm.deploy("shop_api", options) }

    private func task(_ name: String) throws -> SwarmTask {
        try #require(swarm.store.tasks.sorted.first { $0.serviceName == name })
    }

    private func verdict(_ task: SwarmTask, on node: ObjectID? = nil) -> String {
        do {
            let grant = try IdentityRules(swarm.store).grant(forTask: task.id, on: node ?? task.nodeID ?? "")
            return grant.identity.path + " " + (grant.audience ?? "-")
        } catch { return error.message }
    }

    @Test mutating func `only its own node gets an identity, until the task has ended`() throws {
        let api = try task("shop_api")
        #expect(verdict(api, on: api.nodeID == "n1" ? "n2" : "n1").contains("no such task"))
        try swarm.deploy("shop_plain")
        #expect(verdict(try task("shop_plain")).contains("no such task"))
        swarm.ignoresStops = true
        try swarm.change(api) { $0.desiredState = .shutdown }
        #expect(verdict(api) == "/stack/shop/service/api vault")
        swarm.crash(api)
        #expect(verdict(api).contains("has ended"))
    }

    @Test mutating func `commands and sidecars have their service's name and quarantine`() throws {
        let parent = try swarm.service("shop_api")
        let job = try OneOffJob(OneOffCommand(["migrate"]), of: parent, id: "x", in: swarm.store)
        try swarm.submit(.createService(job.spec, registryAuth: nil))
        try swarm.deploy("shop_proxy", ["container.identity": "true", "sidecar.of": "api"])
        let (run, proxy, api) = (try task(job.spec.name), try task("shop_proxy"), try task("shop_api"))
        #expect(verdict(run) == "/stack/shop/service/api vault" && verdict(proxy) == "/stack/shop/service/api -")
        try swarm.submit(LeaderCommand.quarantine(parent.id, QuarantineRequest(reason: nil)).request())
        for task in [run, proxy, api] { #expect(verdict(task) == "the task is quarantined") }
    }

    @Test mutating func `two services never share a name`() throws {
        try swarm.create("api", 1, options)
        #expect(verdict(try task("api")) == "/service/api vault")
        let moved = swarm.refusal { try $0.update("api") { $0.labels = [StackLabel.namespace: "shop"] } }
        #expect(moved.contains("would share the identity"))
        try swarm.deploy("shop_db")
        try swarm.create("db", 1) { $0.labels = [StackLabel.namespace: "shop"] }
        let enabled = swarm.refusal { try $0.update("db") { $0.set("container.identity", "true") } }
        #expect(enabled.contains("would share the identity"))
    }

    @Test mutating func `options that cannot work are refused`() {
        let options = options
        let alone = swarm.refusal { try $0.create("a", 1, ["identity.audience": "vault"]) }
        #expect(alone.contains("needs an identity"))
        for stack in ["shop/service/api", "..", "*"] {
            let named = swarm.refusal { try $0.create("a", 1, options) { $0.labels?[StackLabel.namespace] = stack } }
            #expect(named.contains("cannot be part of an identity"))
        }
        let mounts = [Mount(type: "tmpfs", target: "/run//identity/")]
        let covered = swarm.refusal {
            try $0.create("a", 1, options) { $0.taskTemplate.containerSpec?.mounts = mounts }
        }
        #expect(covered.contains("Choose another target"))
    }

    @Test(arguments: [(1799, "a", false), (1800, "a", true), (-1, "a", true), (0, "b", true)])
    func `a lease is due at half its life`(age: Int, version: String, isDue: Bool) {
        let lease = IdentityLease(uri: "", version: "a", receivedAt: swarm.time, lifetimeSeconds: 3600)
        #expect(lease.isDue(at: swarm.time + .seconds(age), version: version) == isDue)
    }
}
