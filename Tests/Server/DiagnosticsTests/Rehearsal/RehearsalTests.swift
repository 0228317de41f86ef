import APITypes
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

private typealias Stage = RehearsalStage

@Suite struct RehearsalTests {
    @Test(arguments: [(1, false, true), (1, true, false), (2, false, false)])
    func `an update has an outage only if its last task stops first`(replicas: Int, startsFirst: Bool, isOut: Bool) {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("web", replicas: UInt64(replicas), port: 80))
        let report = stage.play(
            Stage.service("web", image: "v2", replicas: UInt64(replicas), port: 80, startsFirst: startsFirst))
        #expect(report.harms == (isOut ? ["outage web"] : []), "\(report.text)")
        #expect(report.text.contains("service web restarts \(replicas) task"))
        #expect(report.isSafe == !isOut)
    }

    @Test func `an unchanged service and a first deployment do no harm`() {
        var stage = Stage(nodes: 2)
        let web = Stage.service("web", volume: "data", port: 8080)
        #expect(stage.play(web).text == "port 8080/tcp opens for service web")
        stage.deploy(web)
        #expect(stage.play(web).findings == [])
    }

    @Test func `delays between batches are played through`() {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("web", replicas: 6))
        var slow = Stage.service("web", image: "v2", replicas: 6)
        slow.updateConfig?.delay = 3600 * 1_000_000_000
        #expect(stage.play(slow).text == "service web restarts 6 tasks")
    }

    @Test func `a service may use what an earlier step creates, and every refusal is told once`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("web", port: 8080))
        var app = Stage.service("app")
        app.taskTemplate.networks = [NetworkAttachmentConfig(target: "back")]
        app.taskTemplate.containerSpec?.secrets = [
            SecretReference(
                secretID: "", secretName: "key", file: ReferencedFile(name: "key", uid: "0", gid: "0", mode: 0o444))
        ]
        let key = RehearsalRequest.Step.secret(spec: SecretSpec(name: "key"))
        let good = stage.play(.createNetwork(spec: NetworkSpec(name: "back")), key, .service(spec: app))
        #expect(good.findings == [])
        var second = NetworkSpec(name: "back")
        second.ingress = true
        let bad = stage.play(
            .createNetwork(spec: second), key, .service(spec: app), .service(spec: Stage.service("b", port: 8080)))
        #expect(bad.findings.map(\.severity) == [.refusal, .refusal], "\(bad.text)")
        #expect(bad.text.hasPrefix("network back: ") && bad.text.contains("port '8080' is already in use"))
    }

    @Test func `a task without room is named with its cause`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("db", cpus: 3))
        let report = stage.play(Stage.service("web", cpus: 2))
        #expect(report.findings.map(\.kind) == [.pending] && report.harms == [])
        #expect(report.text.contains("n1: needs 2 CPU, 1 of 4 is free"), "\(report.text)")
    }

    @Test func `an update that cannot be placed keeps the old task, and says so`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("web", cpus: 1))
        let report = stage.play(Stage.service("web", cpus: 8, startsFirst: true))
        #expect(report.harms == [] && report.findings.contains { $0.kind == .pending }, "\(report.text)")
    }

    @Test func `a global service is not pending on the nodes that its constraint leaves out`() {
        let stage = Stage(nodes: 3)
        var agent = Stage.service("agent", on: "n2")
        (agent.mode, agent.updateConfig) = (ServiceMode(global: GlobalMode()), nil)
        #expect(stage.play(agent).findings == [])
        agent.taskTemplate.placement = Placement(constraints: ["node.hostname==n9"])
        #expect(stage.play(agent).text == "service agent is global, but no available node suits it")
    }

    @Test func `a preemption names its victim, but not to a caller of another stack`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("hidden_batch", cpus: 3, stack: "hidden", ["placement.priority": "-10"]))
        let web = Stage.service("shop_web", cpus: 2, stack: "shop")
        let report = stage.play(web)
        #expect(
            report.text.contains("service hidden_batch gives up 1 task to make room for shop_web"), "\(report.text)")
        #expect(report.harms.contains("outage hidden_batch"))
        let limited = stage.play(web, as: Principal(.daemon, role: .deployer, stacks: ["shop"]))
        #expect(limited.harms == ["preemption"] && !"\(limited)".contains("hidden"), "\(limited.text)")
    }

    @Test func `a limited caller finds no service of another stack by its name`() throws {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("hidden_db", stack: "hidden"))
        let id = try #require(stage.store.services.named("hidden_db")).id
        let caller = Principal(.daemon, role: .deployer, stacks: ["shop"])
        #expect(stage.play(.remove(kind: .service, name: "hidden_db"), as: caller).findings == [])
        for name in ["hidden_db", "absent"] {
            #expect(stage.play(.rollBackService(name: name), as: caller).text.hasSuffix("service \(name) not found"))
        }
        let taken = stage.play(Stage.service("hidden_db", stack: "shop"), as: caller)
        #expect(taken.findings.map(\.severity) == [.refusal] && !taken.text.contains(id))
        #expect(Rehearsal(stage.store, at: stage.time, for: caller).play(losing: "n1").harms == ["quorum"])
    }

    @Test func `ports close, open and pass`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("web", replicas: 2, port: 8080))
        let closed = Stage.service("web", replicas: 2)
        #expect(stage.play(closed).findings(.harm).map(\.text) == ["port 8080/tcp of service web closes"])
        let passed = stage.play(.service(spec: closed), .service(spec: Stage.service("proxy", port: 8080)))
        #expect(
            passed.findings(.harm).map(\.text)
                == ["port 8080/tcp passes from service web to proxy, and does not answer in between"])
    }

    @Test func `a removal and a scale to zero harm a service that serves`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("web"), Stage.service("idle", replicas: 0))
        #expect(stage.play(.remove(kind: .service, name: "web")).harms == ["removal web"])
        #expect(stage.play(.remove(kind: .service, name: "idle")).findings == [])
        #expect(stage.play(Stage.service("web", replicas: 0)).text == "service web is left with no serving task")
    }

    @Test func `tasks that share files are no harm`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("db", volume: "data"))
        let sharing: [ServiceSpec] = [
            Stage.service("db2", volume: "data"), Stage.service("db", image: "v2", volume: "data", startsFirst: true),
            Stage.service("db", replicas: 2, volume: "data"),
        ]
        for spec in sharing {
            let report = stage.play(spec)
            #expect(report.harms == [] && report.findings(.note).contains { $0.kind == .secondWriter })
        }
        let renamed = stage.play(
            .remove(kind: .service, name: "db"), .service(spec: Stage.service("db2", volume: "data")))
        #expect(renamed.harms == ["removal db"], "\(renamed.text)")
    }

    @Test func `a volume that passes between two updated services can get a second writer`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("a", volume: "data"), Stage.service("b"))
        let (giver, taker) = (Stage.service("a"), Stage.service("b", volume: "data"))
        let together = stage.play(.service(spec: giver), .service(spec: taker))
        #expect(together.harms.contains("second-writer a b") && together.text.contains("take it from a"))
        #expect(!stage.play(.service(spec: giver), .wait, .service(spec: taker)).harms.contains("second-writer a b"))
    }

    @Test func `services that already share a volume go on`() {
        var stage = Stage(nodes: 1)
        let (app, cron) = (Stage.service("app", volume: "data"), Stage.service("cron", volume: "data"))
        #expect(stage.play(.service(spec: app), .service(spec: cron)).harms == [])
        stage.deploy(app, cron)
        #expect(stage.play(Stage.service("cron", image: "v2", volume: "data")).isSafe)
    }

    @Test func `data that is left behind or loses its backup is harm`() {
        var stage = Stage(nodes: 1)
        let backup = ["backup.schedule": "@yearly", "backup.target": "offsite"]
        stage.deploy(Stage.service("db", volume: "data", backup))
        #expect(stage.play(Stage.service("db", volume: "data")).harms == ["backup db"])
        #expect(stage.play(Stage.service("db", volume: "other", backup)).harms == ["data-loss db"])
        #expect(stage.play(Stage.service("db")).text.contains("the new tasks do not have volume data at /data"))
    }

    @Test func `a written bind mount that is dropped or mistyped is harm, and so is a rename with its volume`() throws {
        func service(_ name: String, at target: String?) -> ServiceSpec {
            var spec = Stage.service(name)
            spec.taskTemplate.containerSpec?.mounts = target.map { [Mount(type: "bind", source: "/srv", target: $0)] }
            return spec
        }
        var stage = Stage(nodes: 2)
        stage.deploy(service("db", at: "/data"))
        #expect(stage.play(service("db", at: nil)).harms == [])
        var task: SwarmTask = try #require(stage.store.servingTasks(of: "db").first)
        task.status.mounts = [MountFinding(path: "/data", place: .disk, source: "/srv")]
        task.status.mounts?[0].isWritten = true
        stage.commit([.update(.task(task))])
        for target in [nil, "/dat"] {
            let needed = stage.play(service("db", at: target)).findings.filter { $0.needsConsent == true }
            #expect(needed.map(\.kind) == [.dataLoss])
        }
        let removal = RehearsalRequest.Step.remove(kind: .service, name: "db")
        #expect(stage.play(removal, .service(spec: service("pg", at: "/data"))).harms == ["removal db"])
        stage.deploy(Stage.service("other", volume: "one"))
        let emptied = stage.play(
            .remove(kind: .service, name: "other"), .service(spec: Stage.service("new", volume: "two")))
        #expect(emptied.harms == ["data-loss new", "removal other"])
    }

    @Test func `a port's mode and address are part of it`() {
        var stage = Stage(nodes: 2)
        let web = Stage.service("web", replicas: 2, port: 80)
        let local = Stage.service("web", replicas: 2, port: 80, ["publish.address": "127.0.0.1"])
        var host = web
        host.endpointSpec?.ports?[0].publishMode = "host"
        stage.deploy(web)
        for spec in [host, local] {
            #expect(stage.play(spec).findings(.harm).map(\.text) == ["port 80/tcp of service web closes"])
        }
        stage.deploy(local)
        #expect(stage.play(web).harms == [])
        stage.deploy(host)
        host.taskTemplate.containerSpec?.image = "v2"
        #expect(stage.play(host).harms == ["port web"])
    }

    @Test func `a network that cannot be pruned does not hide the other effects`() {
        var stage = Stage(nodes: 1)
        stage.deploy(.createNetwork(spec: NetworkSpec(name: "back")))
        var user = Stage.service("user")
        user.taskTemplate.networks = [NetworkAttachmentConfig(target: "back")]
        stage.deploy(user, Stage.service("web", port: 80))
        let report = stage.play(
            .service(spec: Stage.service("web", image: "v2", port: 80)), .remove(kind: .network, name: "back"))
        #expect(report.findings(.refusal).map(\.kind) == [.prune] && report.harms == ["outage web"])
    }

    @Test func `a limited caller cannot tell whether another stack has a secret`() {
        var stage = Stage(nodes: 1)
        var web = Stage.service("shop_web", stack: "shop")
        let file = ReferencedFile(name: "key", uid: "0", gid: "0", mode: 0o444)
        web.taskTemplate.containerSpec?.secrets = [SecretReference(secretID: "", secretName: "key", file: file)]
        let caller = Principal(.daemon, role: .deployer, stacks: ["shop"])
        let absent = stage.play(web, as: caller)
        stage.deploy(.secret(spec: SecretSpec(name: "key")))
        #expect(stage.play(web, as: caller) == absent && !absent.isSafe)
    }

    @Test func `a drain moves data, and needs another node`() {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("db", volume: "data", port: 5432), Stage.service("web", replicas: 2, port: 80))
        let (own, other) = stage.node(of: "db") == "n1" ? ("n1", "n2") : ("n2", "n1")
        let report = stage.play(stage.drain(own))
        #expect(report.harms == ["outage db"], "\(report.text)")
        #expect(report.text.contains("volume data moves from \(own) to \(other)"))
        #expect(report.text.contains("service web restarts 1 task on \(other)"))
        #expect(
            stage.play(stage.drain("n1"), stage.drain("n2")).text.contains("service web is left with no serving task"))
    }

    @Test func `a drain that is held says what it waits for`() {
        var stage = Stage(nodes: 1)
        stage.deploy(Stage.service("quorum", replicas: 3, ["disruption.max": "1"]))
        let report = stage.play(stage.drain("n1"))
        #expect(report.text.contains("(disruption.max=1)") && !report.harms.contains("outage quorum"), "\(report.text)")
    }

    @Test(arguments: [VolumeLossPolicy.wait, .startEmpty])
    func `a node's death follows the volume's policy`(policy: VolumeLossPolicy) {
        var stage = Stage(nodes: 3, managers: 3, onLoss: policy)
        stage.deploy(Stage.service("db", volume: "data", port: 5432, ["reschedule.after": "1h"]))
        stage.deploy(Stage.service("web", replicas: 3))
        let report = stage.lose(stage.node(of: "db"))
        #expect(report.text.contains("volume data starts empty") == (policy == .startEmpty), "\(report.text)")
        #expect(report.text.contains("service db is left with no serving task") == (policy == .wait))
        #expect(report.harms.contains("outage db") && !report.harms.contains("outage web"))
    }

    @Test func `without a quorum nothing is replaced`() {
        var stage = Stage(nodes: 2, managers: 2)
        stage.deploy(Stage.service("web"))
        let report = stage.lose(stage.node(of: "web"))
        #expect(report.harms == ["outage web", "quorum"] && report.text.contains("left with no serving task"))
    }

    @Test func `the members of a database take turns`() {
        var stage = Stage(nodes: 3)
        let options = ["primary.cmd": "true", "primary.hand-over": "true"]
        stage.deploy(Stage.service("db", replicas: 3, volume: "db{{.Task.Slot}}", options))
        #expect(stage.store.servingTasks(of: "db").count { $0.role == .primary } == 1)
        let report = stage.play(Stage.service("db", image: "v2", replicas: 3, volume: "db{{.Task.Slot}}", options))
        #expect(report.text == "service db restarts 3 tasks, and its clients must connect to a new primary")
    }

    @Test func `another update that is under way is not blamed on the change`() {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("other"))
        stage.deploy(.service(spec: Stage.service("other", image: "v2")), settles: false)
        #expect(stage.store.serves("other"))
        let report = stage.play(Stage.service("web"))
        #expect(report.isSafe, "\(report.text)")
    }

    @Test func `at its limit a rehearsal is incomplete, and so not safe`() {
        var stage = Stage(nodes: 2)
        stage.deploy(Stage.service("web", replicas: 20))
        var limits = Rehearsal.Limits()
        limits.maximumPlans = 10
        let request = RehearsalRequest([.service(spec: Stage.service("web", image: "v2", replicas: 20))])
        let report = Rehearsal(stage.store, at: stage.time, for: .daemon, limits: limits).play(request)
        #expect(report.incomplete != nil && !report.isSafe && report.harms == [])
    }
}
