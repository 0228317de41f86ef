import Admission
import Store
import SwarmModel
import Testing

/// The ways from one stack to another.
@Suite struct IsolationTests {
    private var swarm = TestSwarm()

    init() {
        for (name, stack) in [("shop_a", "shop"), ("bank_a", "bank"), ("common", nil)] {
            swarm.addNetwork(name, stack: stack)
            swarm.add(.secret(Secret(id: name, spec: SecretSpec(name: name, labels: TestSwarm.labels(stack)))))
            swarm.add(.config(Config(id: name, spec: ConfigSpec(name: name, labels: TestSwarm.labels(stack)))))
        }
        swarm.add(TestSwarm.spec("bank_db", stack: "bank"))
    }

    private var check: AdmissionCheck { AdmissionCheck(store: swarm.store, principal: TestSwarm.shop) }

    /// The references claim the name of the stack's own object, whatever their ID.
    private func using(_ id: String, stack: String? = "shop") -> ServiceSpec {
        TestSwarm.spec(stack: stack) { spec in
            spec.join(id)
            spec.container.secrets = [SecretReference(secretID: id, secretName: "shop_a")]
            spec.container.configs = [ConfigReference(configID: id, configName: "shop_a")]
            spec.mountVolume(id)
        }
    }

    @Test func `networks, secrets, configs and volumes from outside the stack are refused`() {
        #expect(swarm.refusals(using("shop_a")) == [])
        for id in ["bank_a", "common"] { #expect(swarm.refusals(using(id)) == Array(repeating: .ownership, count: 4)) }
    }

    @Test mutating func `an admin can share objects by kind and name`() throws {
        try swarm.set(StackPolicy(shared: ["network:common", "secret:comm*", "volume:bank_a"]))
        try swarm.set(StackPolicy(shared: ["config:common", "volume:common"]), for: StackPolicy.defaultName)
        #expect(swarm.refusals(using("common")) == [])
        #expect(swarm.refusals(using("bank_a")).count == 3)
    }

    @Test mutating func `a default level keeps services outside stacks away from the objects of stacks`() throws {
        #expect(swarm.refusals(using("bank_a", stack: nil), as: TestSwarm.admin) == [])
        try swarm.set(StackPolicy(level: .baseline), for: StackPolicy.defaultName)
        #expect(swarm.refusals(using("common", stack: nil), as: TestSwarm.admin) == [])
        #expect(swarm.refusals(using("bank_a", stack: nil), as: TestSwarm.admin).count == 4)
    }

    @Test func `a template cannot lead a volume's name out of the stack`() {
        for name in ["{{.Service.Name}}-{{ .Task.Slot }}", "shop_{{.Node.Hostname}}", "{{.Task.Name}}"] {
            #expect(swarm.refusals { $0.mountVolume(name) } == [], "\(name)")
        }
        for name in [#"{{"bank_a"}}"#, #"{{index .Service.Labels "a"}}"#, "{{.Node.Hostname}}_a", #"shop_{{"b_c"}}"#] {
            #expect(swarm.refusals { $0.mountVolume(name) } == [.ownership], "\(name)")
        }
    }

    @Test mutating func `a service's stack label cannot be forged, changed or removed`() throws {
        for stack in ["bank", "Shop", "", nil] { #expect(swarm.refusals(TestSwarm.spec(stack: stack)) == [.label]) }
        #expect(swarm.refusals(TestSwarm.spec("bank_db", stack: "shop")) == [.label])
        swarm.add(TestSwarm.spec())
        let both = Principal(.daemon, role: .deployer, stacks: ["bank", "shop"])
        #expect(swarm.refusals(TestSwarm.spec(stack: nil)) == [.label])
        #expect(swarm.refusals(TestSwarm.spec(stack: "bank"), as: both) == [.label])
        #expect(swarm.refusals(TestSwarm.spec(stack: nil), as: TestSwarm.admin) == [])
        try swarm.set(StackPolicy(level: .baseline))
        #expect(swarm.refusals(TestSwarm.spec(stack: nil), as: TestSwarm.admin) == [.label])
    }

    @Test func `containers and volumes cannot carry another stack's label or swarmd's own`() {
        #expect(swarm.refusals { $0.container.labels = TestSwarm.labels("shop") } == [])
        for labels in [
            TestSwarm.labels("bank"), ["com.docker.swarm.service.id": "x"], ["com.swarmd.local-address": "x"],
        ] {
            #expect(swarm.refusals { $0.container.labels = labels } == [.label])
        }
        let mount = Mount(
            source: "shop_a", target: "/a", volumeOptions: VolumeOptions(labels: TestSwarm.labels("bank")))
        #expect(swarm.refusals { $0.container.mounts = [mount] } == [.label])
    }

    @Test(arguments: [SharedKind.network, .secret, .config])
    func `other objects get the same checks of label and name`(kind: SharedKind) {
        let (own, other) = (TestSwarm.labels("shop"), TestSwarm.labels("bank"))
        func rules(_ verdict: Verdict) -> [AdmissionRule] { verdict.refusals.map(\.rule) }
        #expect(rules(check.verdict(onNew: kind, named: "shop_b", labels: own)) == [])
        #expect(rules(check.verdict(onNew: kind, named: "bank_b", labels: own)) == [.name])
        #expect(rules(check.verdict(onRelabeling: kind, named: "a", from: own, to: own)) == [])
        for labels in [other, nil] {
            #expect(rules(check.verdict(onNew: kind, named: "shop_b", labels: labels)) == [.label])
            #expect(rules(check.verdict(onRelabeling: kind, named: "a", from: labels, to: own)) == [.label])
            #expect(rules(check.verdict(onRelabeling: kind, named: "a", from: own, to: labels)) == [.label])
        }
    }

    @Test mutating func `a name belongs to the longest stack that it begins with`() throws {
        for name in ["web", "bank_web", "shopping_web"] { #expect(swarm.refusals(TestSwarm.spec(name)) == [.name]) }
        #expect(swarm.refusals(TestSwarm.spec("shop_eu_db")) == [])
        swarm.addNetwork("shop_eu_default", stack: "shop_eu")
        try swarm.set(StackPolicy(level: .baseline), for: "shop_us")
        for name in ["shop_eu_db", "shop_EU_db", "shop_us_db"] {
            #expect(swarm.refusals(TestSwarm.spec(name)) == [.name])
            #expect(swarm.refusals { $0.mountVolume(name) } == [.ownership])
        }
        let european = Principal(.daemon, role: .deployer, stacks: ["shop_eu"])
        #expect(swarm.refusals(TestSwarm.spec("shop_eu_db", stack: "shop_eu"), as: european) == [])
    }

    @Test func `a revision may have its own form of name, and records that a limited caller wrote it`() {
        let labels = TestSwarm.labels("shop").merging([StackLabel.revision: "1"]) { $1 }
        #expect(check.verdict(onNew: .config, named: "shop.revision-1", labels: labels).error == nil)
        #expect(check.verdict(onNew: .config, named: "bank.revision-1", labels: labels).error != nil)
        #expect(check.storedLabels(ofConfig: labels)?[DeploymentReview.limitedLabel] == "true")
        #expect(AdmissionCheck(store: swarm.store, principal: TestSwarm.admin).storedLabels(ofConfig: labels) == labels)
    }

    @Test mutating func `aliases and host names on a shared network cannot shadow other names`() throws {
        try swarm.set(StackPolicy(shared: ["network:common"]))
        swarm.add(TestSwarm.spec("traefik", stack: nil))
        #expect(swarm.refusals { $0.join("common", aliases: ["web", "my_app", "shop_www.1"]) } == [])
        for name in ["bank_db", "bank_next", "Traefik", "api.example.com", "tasks.bank_db", "{{.Node.Hostname}}"] {
            #expect(swarm.refusals { $0.join("common", aliases: [name]) } == [.alias], "\(name)")
            #expect(swarm.refusals { $0.join("shop_a", aliases: [name]) } == [], "\(name)")
            let named = swarm.refusals { spec in
                spec.join("common")
                spec.container.hostname = name
            }
            #expect(named == [.alias], "\(name)")
        }
    }

    @Test mutating func `a macvlan network must be shared even if it has the stack's label`() throws {
        swarm.addNetwork("shop_lan", stack: "shop", driver: "macvlan")
        #expect(swarm.refusals { $0.join("shop_lan") } == [.networkDriver])
        try swarm.set(StackPolicy(shared: ["network:shop_lan"]))
        #expect(swarm.refusals { $0.join("shop_lan") } == [])
    }

    @Test mutating func `new networks cannot take links, the mesh or addresses that others need`() {
        swarm.add(.node(Node(id: "n1", status: NodeStatus(state: "ready", addr: "192.168.1.5"))))
        func rules(_ edit: (inout NetworkSpec) -> Void) -> [AdmissionRule] {
            var spec = NetworkSpec(name: "shop_b", labels: TestSwarm.labels("shop"))
            edit(&spec)
            return check.verdict(onNew: spec).refusals.map(\.rule)
        }
        #expect(rules { $0.driverConfiguration = Driver(name: "overlay", options: ["encrypted": ""]) } == [])
        #expect(rules { $0.driverConfiguration = Driver(name: "macvlan") } == [.networkDriver])
        #expect(rules { $0.ingress = true } == [.networkDriver])
        let identifier = ["com.docker.network.driver.overlay.vxlanid_list": "4097"]
        #expect(rules { $0.driverConfiguration = Driver(options: identifier) } == [.networkOptions])
        #expect(rules { $0.ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.9.0.0/16")]) } == [])
        for subnet in ["10.128.0.0/9", "192.168.1.0/24", "fd00::/12"] {
            #expect(rules { $0.ipamOptions = IPAM(configs: [IPAMConfig(subnet: subnet)]) }.first == .subnet)
        }
    }
}
