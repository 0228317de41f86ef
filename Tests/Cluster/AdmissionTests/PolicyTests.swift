import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

/// Which level applies to whom.
@Suite struct PolicyTests {
    private var swarm = TestSwarm()
    private let binding = TestSwarm.spec { $0.bind("/") }

    @Test func `without a policy, a caller without a limit may do anything`() {
        let verdict = swarm.verdict(binding, as: Principal(.daemon, role: .deployer))
        #expect(verdict.refusals.isEmpty && verdict.warnings.isEmpty)
    }

    @Test mutating func `an enforced level binds admins, and a stack's level replaces the default`() throws {
        try swarm.set(StackPolicy(level: .baseline), for: StackPolicy.defaultName)
        #expect(swarm.refusals(binding, as: TestSwarm.admin) == [.hostPath])
        try swarm.set(StackPolicy(level: .privileged))
        #expect(swarm.refusals(binding, as: TestSwarm.admin) == [] && swarm.refusals(binding) == [])
        for stack in [nil, "Shop", "bank"] {
            #expect(swarm.refusals(TestSwarm.spec(stack: stack) { $0.bind("/") }, as: TestSwarm.admin) == [.hostPath])
        }
    }

    @Test(arguments: [
        (StackPolicy(level: .privileged), StackPolicy.defaultName),
        (StackPolicy(level: .baseline, allowed: [.hostPath]), StackPolicy.defaultName),
        (StackPolicy(level: .baseline, mode: .warn), "shop"), (StackPolicy(level: .restricted, mode: .warn), "shop"),
        (StackPolicy(shared: ["network:proxy"]), "shop"),
    ])
    mutating func `a limited caller stays at baseline unless its own stack is exempt`(
        policy: StackPolicy, name: String
    ) throws {
        try swarm.set(policy, for: name)
        #expect(swarm.refusals(binding) == [.hostPath] && swarm.refusals(binding, as: TestSwarm.admin) == [])
    }

    @Test mutating func `an exemption lifts one rule`() throws {
        try swarm.set(StackPolicy(allowed: [.hostPath]))
        #expect(swarm.refusals(binding) == [] && swarm.refusals { $0.join("host") } == [.hostNetwork])
    }

    @Test mutating func `warn admits and reports`() throws {
        try swarm.set(StackPolicy(level: .restricted, mode: .warn))
        let verdict = swarm.verdict(binding, as: TestSwarm.admin)
        #expect(verdict.error == nil && verdict.warnings.map(\.rule) == [.hostPath, .rootUser, .dropCapabilities])
    }

    @Test mutating func `a violating service can be scaled down, but not up or changed`() {
        var spec = binding
        spec.mode.replicated?.replicas = 3
        swarm.add(spec)
        #expect(swarm.refusals(binding) == [] && swarm.verdict(binding).warnings.map(\.rule) == [.hostPath])
        spec.mode.replicated?.replicas = 4
        #expect(swarm.refusals(spec) == [.hostPath])
        (spec.mode, spec.container.image) = (binding.mode, "other")
        #expect(swarm.refusals(spec) == [.hostPath])
    }

    @Test mutating func `a policy that cannot be decoded counts as restricted`() throws {
        let spec = CustomResourceSpec(kind: StackPolicy.kind, name: "shop", payload: try PackedValue(["Level": "new"]))
        swarm.add(.resource(CustomResource(id: "p", spec: spec)))
        #expect(swarm.refusals(binding, as: TestSwarm.admin) == [.hostPath, .rootUser, .dropCapabilities])
    }

    @Test(arguments: [
        StackPolicy(), StackPolicy(nanoCPUs: -1), StackPolicy(memoryBytes: 5), StackPolicy(allowed: [.ownership]),
        StackPolicy(shared: ["proxy"]), StackPolicy(shared: ["node:a"]), StackPolicy(shared: ["secret:"]),
        StackPolicy(shared: ["secret:a*b"]),
    ])
    func `malformed policies are refused`(policy: StackPolicy) {
        #expect(throws: SwarmError(.invalidArgument, "")) { try policy.validate() }
    }

    @Test mutating func `a report lists the violations of stored services, also under the default`() throws {
        swarm.add(binding)
        swarm.add(TestSwarm.spec("plain", stack: nil))
        #expect(PolicyReport.all(in: swarm.store).isEmpty)
        try swarm.set(StackPolicy(level: .baseline), for: StackPolicy.defaultName)
        let reports = PolicyReport.all(in: swarm.store)
        #expect(reports.map(\.name) == [StackPolicy.defaultName, "shop"] && reports.map(\.violations.count) == [0, 1])
        #expect(reports.last?.violations.first?.hasPrefix("service shop_web [host-path]") == true)
    }

    @Test mutating func `a report names the services that predate the level restricted`() throws {
        swarm.add(TestSwarm.spec("shop_old"))
        var confined = Service(id: "shop_new", spec: TestSwarm.spec("shop_new"))
        confined.isRestricted = true
        swarm.add(.service(confined))
        try swarm.set(StackPolicy(level: .restricted))
        let lines = PolicyReport(name: "shop", in: swarm.store).violations.filter { $0.contains("predates") }
        #expect(lines.count == 1 && lines.first?.hasPrefix("service shop_old") == true)
    }

    @Test mutating func `a review resolves names among new and stored objects`() {
        swarm.add(.secret(Secret(id: "s1", spec: SecretSpec(name: "bank_key", labels: TestSwarm.labels("bank")))))
        let service = TestSwarm.spec { spec in
            spec.join("shop_new")
            spec.container.secrets = ["shop_key", "bank_key"].map { SecretReference(secretID: "", secretName: $0) }
        }
        let review = DeploymentReview(
            networks: [NetworkSpec(name: "shop_new", labels: TestSwarm.labels("shop"))],
            secrets: ["shop_key", "key"].map { SecretSpec(name: $0, labels: TestSwarm.labels("shop")) },
            services: [service])
        let refused = review.verdicts(in: swarm.store, for: TestSwarm.shop).filter { $0.error != nil }
        #expect(refused.map(\.subject) == ["secret key", "service shop_web"])
        #expect(refused.flatMap(\.refusals).map(\.rule) == [.name, .ownership])
    }

    @Test mutating func `a review does not tell a limited caller whether another stack's object exists`() {
        let service = TestSwarm.spec { spec in
            spec.join("bank_net")
            spec.container.secrets = [SecretReference(secretID: "", secretName: "bank_key")]
        }
        func words(_ swarm: TestSwarm) -> [String] {
            DeploymentReview(services: [service]).verdicts(in: swarm.store, for: TestSwarm.shop)
                .compactMap { $0.error?.message }
        }
        let absent = words(swarm)
        swarm.add(.secret(Secret(id: "s1", spec: SecretSpec(name: "bank_key", labels: TestSwarm.labels("bank")))))
        swarm.addNetwork("bank_net", stack: "bank")
        #expect(absent.count == 1 && words(swarm) == absent)
    }
}
