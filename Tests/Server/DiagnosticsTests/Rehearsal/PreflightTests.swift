import APITypes
import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

private typealias Stage = RehearsalStage

/// The checks that a rehearsal makes for a whole stack.
@Suite struct PreflightTests {
    private var stage = Stage(nodes: 2)
    private let team = Principal(.daemon, role: .deployer, stacks: ["shop"])

    private static func service(_ key: String, port: UInt32? = nil, _ options: [String: String] = [:]) -> ServiceSpec {
        Stage.service("shop_" + key, port: port, stack: "shop", options)
    }

    private static func job(_ key: String, _ options: [String: String]) -> ServiceSpec {
        var spec: ServiceSpec = service(key, options)
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1))
        spec.updateConfig = nil
        return spec
    }

    /// `kept` has the keys of the services that are in the files, and are not written.
    private func deploy(
        _ specs: [ServiceSpec], after first: [RehearsalRequest.Step] = [], kept: [String] = [],
        as principal: Principal = .daemon, plans: Int = 20_000
    ) -> RehearsalReport {
        var request = RehearsalRequest(first + specs.map { .service(spec: $0) })
        request.stack = RehearsalRequest.Stack(name: "shop", services: specs.map(\.name) + kept.map { "shop_" + $0 })
        var limits = Rehearsal.Limits()
        limits.maximumPlans = plans
        return Rehearsal(stage.store, at: stage.time, for: principal, limits: limits).play(request)
    }

    @Test(arguments: [20_000, 0])
    mutating func `every refusal is told once, also without the planner`(plans: Int) {
        stage.deploy(Stage.service("other", port: 8080))
        var twice: ServiceSpec = Self.service("twice", ["container.runtime": "absent", "export": "*"])
        twice.taskTemplate.networks = [NetworkAttachmentConfig(target: "host")]
        let specs: [ServiceSpec] = [
            Self.service("good"), Self.service("typo", ["no-such": "1"]), Self.service("port", port: 8080),
            Self.job("orphan", ["cron.after": "absent"]), twice,
        ]
        let report: RehearsalReport = deploy(specs, plans: plans)
        #expect(
            report.codes(.refusal) == [
                "job service shop_orphan", "option service shop_typo", "placement service shop_twice",
                "write service shop_port", "write service shop_twice",
            ], "\(report.text)")
        #expect(report.findings(.refusal).allSatisfy { $0.kind == .write })
        #expect(report.findings.count(where: \.isFault) == 3)
    }

    @Test mutating func `without the planner, a port still passes, and a task that no node suits is named`() {
        stage.deploy(Self.service("a", port: 8080))
        let specs: [ServiceSpec] = [
            Self.service("a"), Self.service("b", port: 8080), Stage.service("shop_c", stack: "shop", on: "n9"),
        ]
        let report: RehearsalReport = deploy(specs, plans: 0)
        #expect(report.incomplete != nil && report.codes(.refusal) == [], "\(report.text)")
        #expect(report.codes(.warning) == ["pending service shop_c"])
    }

    @Test func `admission refuses a service once, and a limited caller gets the other refusals too`() {
        var mounting: ServiceSpec = Self.service("a")
        mounting.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: "/etc", target: "/host")]
        let report: RehearsalReport = deploy([mounting, Self.service("b", ["no-such": "1"])], as: team)
        #expect(report.codes(.refusal) == ["admission service shop_a", "option service shop_b"], "\(report.text)")
    }

    @Test mutating func `a stack's quota is one refusal`() throws {
        var policy = StackPolicy()
        policy.nanoCPUs = 1_000_000_000
        stage.commit([.create(.resource(CustomResource(id: "p", spec: try CustomResourceSpec(name: "shop", policy))))])
        let specs: [ServiceSpec] = ["shop_a", "shop_b"].map { name in
            var spec: ServiceSpec = Stage.service(name, cpus: 1, stack: "shop")
            spec.taskTemplate.resources?.limits = ResourceLimit(nanoCPUs: 1_000_000_000)
            return spec
        }
        let report: RehearsalReport = deploy(specs)
        #expect(report.codes(.refusal) == ["admission stack shop"], "\(report.text)")
    }

    @Test mutating func `a limited caller cannot tell a hidden job or stack from an absent one`() {
        let child: ServiceSpec = Self.job("child", ["cron.after": "hidden/parent"])
        var foreign = RehearsalRequest([])
        foreign.stack = RehearsalRequest.Stack(name: "hidden", services: ["hidden_parent"])
        func answers(_ test: Self) -> [RehearsalReport] {
            [
                test.deploy([child], as: test.team),
                Rehearsal(test.stage.store, at: test.stage.time, for: test.team).play(foreign),
            ]
        }
        let absent: [RehearsalReport] = answers(self)
        var parent: ServiceSpec = Self.job("parent", ["cron.schedule": "@daily"])
        parent.name = "hidden_parent"
        parent.labels?[StackLabel.namespace] = "hidden"
        parent.taskTemplate.placement = Placement(constraints: ["node.hostname==n9"])
        stage.deploy(parent)
        #expect(answers(self) == absent && !absent[0].isSafe)
        #expect(Rehearsal(stage.store, at: stage.time, for: .daemon).play(foreign).findings.count == 1)
    }

    @Test mutating func `a job's parent may follow it, but must not be pruned`() {
        let parent: ServiceSpec = Self.job("parent", ["cron.schedule": "@daily"])
        let child: ServiceSpec = Self.job("child", ["cron.after": "parent"])
        #expect(deploy([child, parent]).codes(.refusal) == [])
        stage.deploy(parent, child)
        let pruned: RehearsalReport = deploy([], after: [.remove(kind: .service, name: parent.name)], kept: ["child"])
        #expect(pruned.codes(.refusal) == ["job service shop_child"])
    }

    @Test func `networks and secrets that a stack cannot create are named`() {
        var networks: [NetworkSpec] = ["weave", "bridge", "overlay", "overlay"].enumerated().map {
            NetworkSpec(name: "n\($0.offset)", driverConfiguration: Driver(name: $0.element))
        }
        networks[2].ipamOptions = IPAM(driver: Driver(name: "x"))
        networks[3].ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.1.0.0/24"), IPAMConfig(subnet: "10.2.0.0/24")])
        var secret = SecretSpec(name: "s")
        secret.driver = Driver(name: "vault")
        let report: RehearsalReport = deploy(
            [], after: networks.map { .createNetwork(spec: $0) } + [.secret(spec: secret)])
        #expect(report.findings.count == 5 && report.findings.allSatisfy(\.isFault), "\(report.text)")
        for words in ["driver weave", "on one node", "IPAM driver x", "2 subnets", "secret driver vault"] {
            #expect(report.text.contains(words))
        }
    }

    @Test(arguments: [("ingress", 1), ("host", 0)])
    mutating func `the port of a service that is in no file needs --prune`(mode: String, count: Int) {
        let specs: [ServiceSpec] = ["old", "new"].map { key in
            var spec: ServiceSpec = Self.service(key, port: 80)
            spec.endpointSpec?.ports?[0].publishMode = mode
            return spec
        }
        stage.deploy(specs[0])
        let refusals: [RehearsalReport.Finding] = deploy([specs[1]]).findings(.refusal)
        #expect(refusals.count == count)
        #expect(
            refusals.allSatisfy { $0.text.contains("shop_old is in no file") && $0.remedy?.contains("--prune") == true }
        )
        #expect(deploy([specs[1]], after: [.remove(kind: .service, name: "shop_old")]).codes(.refusal) == [])
    }

    @Test mutating func `the route of a service that is in no file is a warning`() {
        let specs: [ServiceSpec] = ["old", "new"].map { key in
            var spec: ServiceSpec = Self.service(key)
            spec.labels?["traefik.enable"] = "true"
            spec.labels?["traefik.http.routers.\(key).rule"] = "Host(`a.example`)"
            return spec
        }
        stage.deploy(specs[0])
        #expect(deploy([specs[1]]).codes(.warning).contains("leftover service shop_new"))
        #expect(!deploy([specs[1]], kept: ["old"]).codes(.warning).contains("leftover service shop_new"))
    }

    @Test mutating func `a service that leaves the mesh or its partner's network is a warning`() {
        var proxy: ServiceSpec = Self.service("api-mesh", ["sidecar.of": "api"])
        proxy.labels?[ServiceSpec.meshProxyLabel] = "true"
        stage.deploy(Self.service("api"), proxy, Self.service("app", ["sidecar.of": "api"]))
        #expect(deploy([], kept: ["api", "api-mesh", "app"]).findings == [])
        let report: RehearsalReport = deploy(
            [Self.service("app")], after: ["shop_api-mesh", "shop_app"].map { .remove(kind: .service, name: $0) },
            kept: ["api"])
        #expect(report.text.contains("shop_api leaves the mesh") && report.text.contains("shop_app leaves the network"))
    }

    @Test mutating func `a service that stays as it is still gets its warnings`() {
        var spec: ServiceSpec = Stage.service("shop_a", stack: "shop", on: "n9")
        spec.taskTemplate.logDriver = Driver(name: "json-file", options: ["max-sise": "1m"])
        #expect(deploy([spec]).codes(.warning) == ["log-options service shop_a", "pending service shop_a"])
        stage.deploy(spec)
        #expect(deploy([], kept: ["a"]).codes(.warning) == ["log-options service shop_a", "pending service shop_a"])
    }
}

extension RehearsalReport {
    /// Such as `option service shop_web`.
    fileprivate func codes(_ severity: Severity) -> [String] {
        findings(severity).map { [$0.code?.rawValue, $0.subject].compactMap(\.self).joined(separator: " ") }.sorted()
    }
}
