import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

/// The stack `shop` tries to take the names of the stack `bank`.
@Suite struct OwnershipTests {
    private static let builtForBank = [ImageRule.builtLabel: "true", ImageRule.stackLabel: "bank"]
    private var swarm = TestSwarm()

    private func allows(host: String, _ holder: OwnershipRule.Holder = .nobody, for stack: String = "shop") -> Bool {
        OwnershipRule(stack: stack, in: swarm.store).allows(.host, host, heldBy: holder)
    }

    private static func publish(_ port: UInt32, _ mode: String) -> (inout ServiceSpec) -> Void {
        { $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: port, publishMode: mode)]) }
    }

    /// The service `shop_web` as the leader stores it.
    private func admitted(_ image: String, after old: Service? = nil, as caller: Principal = TestSwarm.shop) -> Service
    {
        var service = old ?? Service(id: "shop_web")
        service.spec = TestSwarm.spec { $0.container.image = image }
        service.previousSpec = old?.spec
        if old != nil { service.spec.container.env = ["CHANGED=1"] }
        AdmissionCheck(store: swarm.store, principal: caller).confine(&service, replacing: old)
        return service
    }

    private func runs(
        _ service: Service, _ labels: [String: String] = builtForBank, _ source: ImageRule.Source = .localName
    ) -> Bool {
        do { try service.imageRule?.check(service.spec.container.image ?? "", labels: labels, source: source) } catch {
            #expect(!error.message.contains("stack bank"))
            return false
        }
        return true
    }

    @Test mutating func `a host name is its holder's, and a grant reserves it`() throws {
        #expect(allows(host: "a.test") && allows(host: "a.test", .own) && !allows(host: "a.test", .other))
        try swarm.set(StackPolicy(shared: ["host:*.bank.test", "host:pay.test"]), for: "bank")
        try swarm.set(StackPolicy(shared: ["host:*.test"]), for: StackPolicy.defaultName)
        for name in ["WWW.Bank.test", "a.b.bank.test", "pay.test", "*.test"] { #expect(!allows(host: name), "\(name)") }
        #expect(allows(host: "mybank.test", .other) && allows(host: "pay.test", .own))
        #expect(allows(host: "pay.test", .other, for: "bank"))
    }

    @Test(arguments: [
        "host:*", "host:a*.test", "host:a..test", "port:0", "port:9-8", "port:-", "port:65536", "port:29000-31000",
        "image:a:1",
    ])
    func `a malformed grant is refused`(entry: String) {
        #expect(throws: SwarmError.self) { try StackPolicy(shared: [entry]).validate() }
    }

    @Test(arguments: ["ingress", "host"])
    mutating func `a port that is held or reserved cannot be published`(mode: String) throws {
        swarm.add(TestSwarm.spec("bank_web", stack: "bank", Self.publish(443, mode)))
        swarm.add(TestSwarm.spec("shop_web", stack: "shop", Self.publish(8001, mode)))
        try swarm.set(StackPolicy(shared: ["port:8000-8009"]), for: "bank")
        try swarm.set(StackPolicy(allowed: [.hostPort]))
        for port: UInt32 in [443, 8009] { #expect(swarm.refusals(Self.publish(port, mode)) == [.ownership]) }
        for port: UInt32 in [8001, 8010] { #expect(swarm.refusals(Self.publish(port, mode)) == []) }
        #expect(swarm.refusals(as: TestSwarm.admin, Self.publish(8009, mode)) == [])
    }

    @Test mutating func `the port to which the default log driver sends needs a grant`() throws {
        var cluster: Cluster = Cluster(id: "c1")
        let driver: Driver = Driver(name: "syslog", options: ["syslog-address": "tcp://127.0.0.1:5514"])
        cluster.spec.taskDefaults = TaskDefaults(logDriver: driver)
        swarm.add(.cluster(cluster))
        #expect(swarm.refusals(Self.publish(5514, "ingress")) == [.ownership])
        #expect(swarm.refusals(Self.publish(5515, "ingress")) == [])
        try swarm.set(StackPolicy(shared: ["port:5514"]))
        #expect(swarm.refusals(Self.publish(5514, "ingress")) == [])
    }

    @Test mutating func `the leader refuses another stack's image name unless it is shared`() throws {
        swarm.addNetwork("bank_net", stack: "bank")
        for image in [
            "bank_web", "docker.io/library/bank_web:2", "bank_web@sha256:" + String(repeating: "a", count: 64),
        ] {
            #expect(swarm.refusals { $0.container.image = image } == [.ownership])
        }
        for image in ["shop_web", "bank", "bank/web", "example.com/bank_web"] {
            #expect(swarm.refusals { $0.container.image = image } == [])
        }
        try swarm.set(StackPolicy(shared: ["image:bank_*"]))
        #expect(swarm.refusals { $0.container.image = "bank_web" } == [] && runs(admitted("bank_web")))
    }

    @Test mutating func `a node refuses an image that was built for another stack`() {
        swarm.addNetwork("bank_net", stack: "bank")
        let unmarked = [ImageRule.builtLabel: "true"]
        #expect(!runs(admitted("alias")) && !runs(admitted("3f"), Self.builtForBank, .id))
        #expect(!runs(admitted("bank/web"), unmarked) && !runs(admitted("3f"), unmarked, .id))
        #expect(runs(admitted("common/base"), unmarked) && runs(admitted("bank/web"), [:]))
        #expect(runs(admitted("bank/web"), Self.builtForBank, .registry))
        #expect(!runs(admitted("alias", after: admitted("alias"), as: TestSwarm.admin)))
        #expect(runs(admitted("alias", after: admitted("busybox"), as: TestSwarm.admin)))
    }

    @Test mutating func `a service keeps the image that it ran before the rule`() {
        swarm.addNetwork("bank_net", stack: "bank")
        swarm.add(TestSwarm.spec { $0.container.image = "bank_web:1" })
        let updated = admitted("bank_web:1", after: swarm.store.services["shop_web"])
        #expect(swarm.refusals(updated.spec) == [] && runs(updated))
        #expect(admitted("busybox", after: updated).imageRule?.granted == ["bank_web:1"])
        #expect(swarm.refusals { $0.container.image = "bank_web:2" } == [.ownership])
    }

    @Test mutating func `a build is blocked only by a longer stack, or by a service that would run it`() throws {
        swarm.add(.service(admitted("bank/web")))
        swarm.add(TestSwarm.spec("bank_eu_db", stack: "bank_eu") { $0.container.image = "bank/db" })
        let names = ["bank/web", "bank/db:2", "bank_eu_web", "bank_eu/web", "bank/eu_web"]
        #expect(names.filter(ImageOwnership(stack: "bank", in: swarm.store).isTaken) == Array(names[1...3]))
        try swarm.set(StackPolicy(shared: ["image:bank/db"]), for: "bank_eu")
        #expect(!ImageOwnership(stack: "bank", in: swarm.store).isTaken("bank/db:2"))
    }

    @Test mutating func `log options cannot grow beyond the limit`() {
        func logs(_ size: String, _ files: String) -> (inout ServiceSpec) -> Void {
            { $0.taskTemplate.logDriver = Driver(name: "local", options: ["max-size": size, "max-file": files]) }
        }
        #expect(swarm.refusals(logs("100m", "10")) == [])
        for (size, files) in [("100m", "11"), ("", "100"), ("8000p", "9999")] {
            #expect(swarm.refusals(logs(size, files)) == [.logSize])
        }
        swarm.add(TestSwarm.spec("shop_web", stack: "shop", logs("5g", "2")))
        #expect(swarm.refusals(logs("2g", "5")) == [] && swarm.refusals(logs("2g", "6")) == [.logSize])
    }
}
