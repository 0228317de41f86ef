import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct StoreMigrationTests {
    private var swarm = PlacementSwarm(nodes: 2)

    private mutating func createWithIngressFirst(_ name: String, port: UInt32 = 80) throws {
        var ingress = NetworkSpec(name: "ingress")
        ingress.ingress = true
        for spec in [NetworkSpec(name: "app"), ingress] where swarm.store.networks.named(spec.name) == nil {
            try swarm.submit(.createNetwork(spec))
        }
        try swarm.create(name, 1) {
            $0.taskTemplate.networks = [NetworkAttachmentConfig(target: "app")]
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: port)])
        }
        var service = try swarm.service(name)
        service.ingressFirstNetworks = nil
        swarm.commit([.update(.service(service))])
    }

    @Test mutating func `a swarm without a loss policy waits for volumes, unasked only if none fails over`() throws {
        try swarm.create("cache", 1, ["volume.on-loss": "start-empty"]) { $0.mount("cache") }
        var idle = swarm
        idle.migrate()
        #expect(idle.store.featureLevel == .newest && idle.store.cluster?.lossPolicy == .wait)
        try swarm.create("db", 1) { $0.mount("data") }
        swarm.expectPending("service db waits for a lost node")
        #expect(swarm.store.cluster?.lossPolicy == .startEmpty)
        try swarm.confirmLevel()
        #expect(try swarm.store.lossPolicy(of: swarm.service("db")) == .wait)
    }

    @Test mutating func `a tunnel without an allow list is closed once that is confirmed`() throws {
        try swarm.create("vm", 1, ["allow.from": "db"]) { $0.labels?[TunnelLabel.key] = "198.19.0.4/30" }
        try swarm.create("laptop", 1) { $0.labels = [TunnelLabel.key: "198.19.0.0/30"] }
        let task = try swarm.task("laptop")
        swarm.expectPending("service laptop is a tunnel")
        try swarm.confirmLevel()
        #expect(try swarm.task("laptop").id == task.id && swarm.task("laptop").options.allowFrom == [])
        #expect(try swarm.service("vm").spec.labels?[AllowRule.label] == "db")
    }

    @Test func `a loss policy that an admin has chosen stays`() throws {
        var swarm = PlacementSwarm(nodes: 1, onLoss: .startEmpty)
        try swarm.create("db", 1) { $0.mount("data") }
        swarm.migrate()
        #expect(swarm.store.featureLevel == .newest && swarm.store.cluster?.lossPolicy == .startEmpty)
    }

    @Test mutating func `ingress becomes the last interface without a restart`() throws {
        try createWithIngressFirst("web")
        let task = try swarm.task("web")
        swarm.expectPending("service web has ingress as the last interface")
        try swarm.confirmLevel()
        #expect(try swarm.service("web").isIngressLast && swarm.task("web").id == task.id)
    }

    @Test mutating func `a node's held rules need the confirmation, which only an admin gives`() throws {
        try swarm.changeNode("n2") { $0.description.heldUserChains = ["iptables-nft"] }
        swarm.expectPending("node n2 applies its rules in DOCKER-USER of iptables-nft")
        let limited = Principal(.daemon, role: .admin, stacks: ["a"])
        #expect(Exemptions(swarm.store, for: limited).changes().isEmpty)
        for caller in [limited, Principal(.daemon, role: .operator)] {
            var other = swarm
            other.principal = caller
            #expect(other.refusal { try $0.submit(LeaderCommand.confirmLevel.request()) }.contains("needs an admin"))
        }
        try swarm.confirmLevel()
    }

    @Test mutating func `the level waits for the description of an upgraded node`() throws {
        try swarm.changeNode("n2") { $0.description.engine.engineVersion = "0.5.0+git1" }
        swarm.migrate()
        #expect(swarm.store.featureLevel == .floor)
        #expect(FeatureReport(swarm.store, for: .daemon).nodes.first { $0.id == "n2" }?.level == .floor)
        try swarm.changeNode("n2") { $0.description.engine.engineVersion = "0.10.0" }
        swarm.migrate()
        #expect(FeatureReport(swarm.store, for: .daemon).nodes.first { $0.id == "n2" }?.level == .newest)
        #expect(swarm.store.featureLevel == .newest)
    }

    @Test mutating func `a volume's one backup time goes to its schedule`() throws {
        try swarm.create("db", 1) { $0.mount("data") }
        var (service, volume) = (try swarm.service("db"), try swarm.volume())
        service.spec.set("backup.target", "far")
        service.spec.set("backup.schedule", "0 3 * * *")
        volume.scheduledAt = Timestamp(nanoseconds: 7)
        var draft = StoreDraft(swarm.store, maximumActions: .max)
        draft.put(.service(service))
        draft.put(volume)
        swarm.commit(draft.actions)
        swarm.commit(StoreMigration(swarm.store).actions())
        let series = BackupSeries(service: "db", isScheduled: true, target: "far")
        #expect(try swarm.volume()[series].scheduledAt == Timestamp(nanoseconds: 7))
    }

    @Test mutating func `a leader can stop after any write, and the next one ends the same`() throws {
        for (name, port) in [("a", 80), ("b", 81), ("c", 82)] { try createWithIngressFirst(name, port: UInt32(port)) }
        swarm.migrate()
        try swarm.submit(LeaderCommand.confirmLevel.request())
        let actions = StoreMigration(swarm.store).actions()
        #expect(actions.count == 5)
        for count in 0..<actions.count {
            var next = swarm
            next.commit(Array(actions.prefix(count)))
            #expect(next.store.featureLevel == .floor)
            next.migrate()
            #expect(next.store.featureLevel == .newest && next.store.cluster?.volumeOnLoss == .wait)
            #expect(next.store.services.sorted.map(\.isIngressLast) == [true, true, true])
            #expect(StoreMigration(next.store).actions().isEmpty)
        }
    }
}
