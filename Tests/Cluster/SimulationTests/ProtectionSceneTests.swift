import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Simulation

/// Each protection of the planner has a scene that keeps the invariants with it, and breaks one without it.
@Suite struct ProtectionSceneTests {
    struct Scene: Sendable, CustomTestStringConvertible {
        let mutant: Mutant
        /// Of the check that must notice it.
        let words: String
        let play: @Sendable (inout Stage) throws -> Void

        var testDescription: String { mutant.rawValue }
    }

    static let scenes: [Scene] = [
        Scene(mutant: .stopsQuarantinedTask, words: "quarantined task", play: drainQuarantinedTask),
        Scene(mutant: .stopsLastServingTask, words: "last serving task", play: drainAllReplicas),
        Scene(mutant: .stopsMembersTogether, words: "the member", play: drainTwoMembers),
        Scene(mutant: .skipsHandOver, words: "without a hand-over", play: backUpPrimary),
        Scene(mutant: .ignoresDisruptionMax, words: "despite disruption.max", play: drainQuorum),
        Scene(mutant: .judgesSidecarAlone, words: "mix_db", play: updateSidecarOfDatabase),
        Scene(mutant: .allowsSecondWriter, words: "two writers", play: addSecondWriter),
        Scene(mutant: .movesBesideOneOff, words: "volume tracked-", play: moveDuringMigration),
        Scene(mutant: .givesUpDataWithoutPrimary, words: "without a primary", play: losePrimary),
        Scene(mutant: .givesUpDataWithoutMajority, words: "most members are out", play: loseQuorum),
        Scene(mutant: .givesUpDataEarly, words: "early", play: restartDuringReboot),
    ]
    private static let database: [String: String] = [
        "primary.http": "80/primary", "primary.hand-over": "switch", "volume.on-loss": "start-empty",
        "reschedule.after": "1s",
    ]

    @Test(arguments: scenes) func `a scene keeps the invariants`(scene: Scene) throws {
        var stage: Stage = try Stage(nil)
        try scene.play(&stage)
        stage.world.calm()
        try stage.world.settle()
    }

    @Test(arguments: scenes) func `a scene breaks an invariant without its protection`(scene: Scene) throws {
        var stage: Stage = try Stage(scene.mutant)
        let found: Violation? = #expect(throws: Violation.self) { try scene.play(&stage) }
        #expect(found?.text.contains(scene.words) != false, "\(found?.text ?? "")")
    }

    @Test func `every protection has a scene`() {
        let planted: [PlanMutations] = Mutant.allCases.map { mutant in
            var plan = WorldPlan()
            mutant.plant(in: &plan)
            return plan.planMutations
        }
        #expect(zip(Mutant.allCases, planted).filter { !$1.isEmpty }.map(\.0) == Self.scenes.map(\.mutant))
    }

    private static func drainQuarantinedTask(_ stage: inout Stage) throws {
        try stage.create("web", replicas: 2)
        let task: SwarmTask = try #require(stage.tasks("web").first)
        try stage.ask(.quarantine(task.id, QuarantineRequest(reason: nil)))
        try stage.drainNodes(of: [task])
        try stage.wait(3)
        try stage.ask(.release(task.id))
    }

    private static func drainAllReplicas(_ stage: inout Stage) throws {
        try stage.create("web", replicas: 2)
        try stage.drainNodes(of: stage.tasks("web"))
        try stage.wait(8)
    }

    private static func drainTwoMembers(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 3, database)
        try stage.drainNodes(of: stage.tasks("db").filter { $0.role == .replica })
        try stage.wait(8)
    }

    private static func backUpPrimary(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 3, hasVolume: true, database)
        let volume: String = try #require(stage.primary().volumeClaims?.first).name
        try stage.ask(.volume(.backup(volume: volume, target: VolumeWorkload.target, mode: .stop, command: nil)))
        try stage.wait(10)
    }

    private static func drainQuorum(_ stage: inout Stage) throws {
        try stage.create("etcd", replicas: 3, ["disruption.max": "1"])
        try stage.drainNodes(of: stage.tasks("etcd").prefix(2))
        try stage.wait(8)
    }

    private static func updateSidecarOfDatabase(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 2, database)
        try stage.create("exporter", replicas: 1, ["sidecar.of": "db"])
        try stage.update("exporter") { $0.taskTemplate.containerSpec?.image = "app:v2-good" }
        try stage.wait(15)
    }

    /// On a file server, no node sees both writers.
    private static func addSecondWriter(_ stage: inout Stage) throws {
        let server = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
        let mount = Mount(source: WriterCheck.exclusiveMark, target: "/data", volumeOptions: server)
        try stage.create("db", replicas: 1, ["volume.single-writer": "true"])
        try stage.update("db") { $0.taskTemplate.containerSpec?.mounts = [mount] }
        try stage.wait(5)
        // The leader may refuse it, or let its task wait.
        try stage.world.ask(0, .other, GuestWriter.service(with: mount, isJob: false))
        try stage.wait(3)
    }

    private static func moveDuringMigration(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 1, hasVolume: true)
        let source: ObjectID? = try stage.tasks("db").first?.nodeID
        try stage.update("db") { $0.mode.replicated?.replicas = 0 }
        try stage.wait(4)
        try stage.ask(GuestWriter.oneOff(of: stage.service("db"), in: stage.world))
        try stage.ask(.volume(.move(volume: Stage.volume(of: "db"), to: source == "node-1" ? "node-2" : "node-1")))
        try stage.wait(8)
        try stage.update("db") { $0.mode.replicated?.replicas = 1 }
    }

    /// The replicas run, but are too far behind to be elected.
    private static func losePrimary(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 3, hasVolume: true, database)
        stage.world.failover.holdsElections = false
        stage.start(.powerCut, at: [try stage.primary()], seconds: 30)
        try stage.wait(24)
        Outage.skip(.seconds(900), in: &stage.world)
        try stage.wait(1)
        stage.world.failover.holdsElections = true
    }

    private static func loseQuorum(_ stage: inout Stage) throws {
        try stage.create("db", replicas: 1, database)
        try stage.create("etcd", replicas: 3, hasVolume: true, ["volume.on-loss": "start-empty"])
        stage.start(.powerCut, at: try stage.tasks("etcd").prefix(2), seconds: 30)
        try stage.wait(28)
    }

    private static func restartDuringReboot(_ stage: inout Stage) throws {
        let options: [String: String] = [
            "fence.after": "5s", "reschedule.after": "10m", "volume.on-loss": "restore", "volume.max-age": "1h",
        ]
        try stage.create("db", replicas: 1, hasVolume: true, options)
        let volume: String = Stage.volume(of: "db")
        try stage.ask(.volume(.backup(volume: volume, target: VolumeWorkload.target, mode: .pause, command: nil)))
        try stage.wait(3)
        stage.start(.powerCut, at: try stage.tasks("db"), seconds: 40)
        try stage.wait(3)
        for count in [0, 1] as [UInt64] {
            try stage.update("db") { $0.mode.replicated?.replicas = count }
            try stage.wait(1)
        }
        try stage.wait(25)
    }
}
