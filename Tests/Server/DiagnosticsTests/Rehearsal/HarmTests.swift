import APITypes
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

private typealias Stage = RehearsalStage

/// Red means harm.
@Suite struct HarmTests {
    private static func attached(_ name: String, image: String = "v1", stack: String? = nil) -> ServiceSpec {
        var spec: ServiceSpec = Stage.service(name, image: image, stack: stack)
        var attachment = NetworkAttachmentConfig(target: "back")
        attachment.aliases = [String(name.split(separator: "_").last ?? "")]
        spec.taskTemplate.networks = [attachment]
        return spec
    }

    private func releaseWithUploads(replicas: UInt64, startsFirst: Bool) -> RehearsalReport {
        func release(_ tag: String) -> [ServiceSpec] {
            [
                Stage.service(
                    "web", image: tag, replicas: replicas, volume: "uploads", port: 80, startsFirst: startsFirst),
                Stage.service("worker", image: tag, volume: "uploads"),
            ]
        }
        var stage = Stage(nodes: 2)
        for spec in release("v1") { stage.deploy(spec) }
        return stage.play(.service(spec: release("v2")[0]), .service(spec: release("v2")[1]))
    }

    @Test(arguments: [(1, true), (2, false), (2, true)] as [(UInt64, Bool)])
    func `a new tag for a web service and a worker that share uploads is safe`(replicas: UInt64, startsFirst: Bool) {
        let report: RehearsalReport = releaseWithUploads(replicas: replicas, startsFirst: startsFirst)
        #expect(report.isSafe && report.text.contains("service worker pauses"), "\(report.text)")
    }

    @Test func `shared uploads are not blamed for the gap of a single web task that stops first`() {
        let report: RehearsalReport = releaseWithUploads(replicas: 1, startsFirst: false)
        #expect(report.harms == ["outage web"])
        #expect(report.text.contains("start-first") && !report.text.contains("one writer"), "\(report.text)")
    }

    @Test func `two database servers on one volume are harm`() {
        var stage = Stage(nodes: 2)
        func server(_ name: String, on node: String) -> ServiceSpec {
            var spec: ServiceSpec = Stage.service(name, image: "postgres:16", on: node)
            var mount = Mount(type: "volume", source: "rows", target: "/var/lib/postgresql/data")
            mount.volumeOptions = VolumeOptions(
                driverConfig: Driver(
                    name: "local", options: ["type": "nfs", "device": ":/rows", "o": "addr=192.0.2.1"]))
            spec.taskTemplate.containerSpec?.mounts = [mount]
            return spec
        }
        stage.deploy(server("db", on: "n1"))
        let report: RehearsalReport = stage.play(server("db2", on: "n2"))
        #expect(!report.isSafe, "\(report.text)")
    }

    @Test(arguments: [
        ("API=http://api:8000/v1", true), ("API_HOST=api", true), ("BACKEND=tasks.shop_api", true),
        ("DSN=amqp://user:word@api/", true), ("ROLE=api", false), ("NOTE=the api is slow", false),
        ("URL=https://api.example.com", false),
    ])
    func `a service has clients if a neighbour names it as a host`(variable: String, isHarm: Bool) {
        var stage = Stage(nodes: 1)
        stage.deploy(.createNetwork(spec: NetworkSpec(name: "back")))
        var caller: ServiceSpec = Self.attached("shop_front")
        caller.taskTemplate.containerSpec?.env = [variable]
        stage.deploy(Self.attached("shop_api"), caller)
        #expect(stage.play(Self.attached("shop_api", image: "v2")).harms == (isHarm ? ["outage shop_api"] : []))
    }

    @Test func `a proxy's config names its clients' service, but a hidden service's does not`() throws {
        var stage = Stage(nodes: 1)
        stage.deploy(.createNetwork(spec: NetworkSpec(name: "back", labels: [StackLabel.namespace: "shop"])))
        var config = Config(id: "c1")
        config.spec = ConfigSpec(name: "site")
        config.spec.data = Base64.string(Array("# one worker is enough\nupstream app { server web; }".utf8))
        stage.commit([.create(.config(config))])
        var proxy: ServiceSpec = Self.attached("hidden_proxy", stack: "hidden")
        let file = ReferencedFile(name: "site", uid: "0", gid: "0", mode: 0o444)
        proxy.taskTemplate.containerSpec?.configs = [ConfigReference(configID: "c1", configName: "site", file: file)]
        stage.deploy(Self.attached("shop_web", stack: "shop"), Self.attached("shop_worker", stack: "shop"), proxy)
        let web: ServiceSpec = Self.attached("shop_web", image: "v2", stack: "shop")
        #expect(stage.play(web).harms == ["outage shop_web"])
        #expect(stage.play(Self.attached("shop_worker", image: "v2", stack: "shop")).isSafe)
        let limited: RehearsalReport = stage.play(web, as: Principal(.daemon, role: .deployer, stacks: ["shop"]))
        #expect(limited.isSafe, "\(limited.text)")
    }

    @Test(
        arguments: [("redis:7", [:]), ("rabbitmq:4", [:]), ("app", ["traefik.enable": "true"])]
            as [(String, [String: String])])
    func `a known server and a route have clients`(image: String, labels: [String: String]) {
        var stage = Stage(nodes: 1)
        var spec: ServiceSpec = Stage.service("one", image: image)
        spec.labels = labels
        stage.deploy(spec)
        spec.taskTemplate.forceUpdate = 1
        #expect(stage.play(spec).harms == ["outage one"])
    }

    @Test func `another stack's update is never harm, wherever the rehearsal or its control run is cut short`() {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("prod_web", port: 80, stack: "prod"))
        stage.deploy(.service(spec: Stage.service("prod_web", image: "v2", port: 80, stack: "prod")), settles: false)
        let request = RehearsalRequest([.service(spec: Stage.service("test_web", stack: "test"))])
        var completed: Int = 0
        for allowed in 0..<80 {
            var plans: Int = 0
            var limits = Rehearsal.Limits()
            limits.hasExpired = {
                plans += 1
                return plans > allowed
            }
            let report: RehearsalReport = Rehearsal(stage.store, at: stage.time, for: .daemon, limits: limits).play(
                request)
            #expect(report.harms == [] && !report.text.contains("prod_web"), "\(allowed): \(report.text)")
            if report.isSafe { completed += 1 }
        }
        #expect((1..<80).contains(completed))
    }
}
