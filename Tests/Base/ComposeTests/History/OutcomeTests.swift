import SwarmCore
import SwarmModel
import Testing

@testable import Compose

@Suite struct OutcomeTests {
    /// A revision that was deployed at second 100, and whose one task has run since then.
    private struct Scene {
        let revision: Revision
        let networks: [Network]
        var service: Service
        var tasks: [SwarmTask]

        init() throws {
            let wanted: StackSpecs = try specs("services: {web: {image: x}}")
            let state: StackState = VersionTests.deployed(wanted)
            (revision, networks, service) = (Revision(1, of: wanted), state.networks, state.services[0])
            tasks = [SwarmTask(id: "t", serviceID: service.id, nodeID: "n", desiredState: .running)]
            (tasks[0].status.state, tasks[0].status.timestamp) = (.running, Self.time(100))
        }

        static func time(_ seconds: Int64) -> Timestamp { Timestamp(nanoseconds: seconds * 1_000_000_000) }

        mutating func update(_ state: String, at seconds: Int64) {
            service.updateStatus = UpdateStatus(state: state, startedAt: Self.time(seconds))
        }

        mutating func judge(_ verdict: ServiceVerdict) {
            service.serviceStatus = ServiceStatus(runningTasks: 0, desiredTasks: 1, completedTasks: 0)
            service.serviceStatus?.verdict = verdict
        }

        func outcome(at seconds: Int64 = 200, current: Set<String> = ["t"]) -> RevisionOutcome {
            let progress: [String: ServiceProgress] = ServiceProgress.all(
                [service], tasks: tasks, current: current, nodes: [])
            return OutcomeJudge(services: [service], progress: progress, networks: networks, now: Self.time(seconds))
                .outcome(of: revision, deployedAt: Self.time(100))
        }
    }

    @Test func `a revision has converged once its tasks have run for a while`() throws {
        var scene: Scene = try Scene()
        #expect(scene.outcome(at: 102) == .inProgress && scene.outcome(at: 106) == .converged)
        scene.update("updating", at: 100)
        #expect(scene.outcome() == .inProgress)
    }

    @Test func `a service that somebody has changed says nothing, unless it has only more replicas`() throws {
        var scene: Scene = try Scene()
        scene.service.spec.mode.replicated?.replicas = 0
        #expect(scene.outcome() == .unknown)
        scene.service.spec.mode.replicated?.replicas = 2
        scene.tasks += scene.tasks
        #expect(scene.outcome() == .converged)
        scene.service.spec.taskTemplate.containerSpec?.image = "y"
        #expect(scene.outcome() == .unknown)
    }

    @Test func `only a pause or a rollback of the revision's own update is its failure`() throws {
        var scene: Scene = try Scene()
        scene.update("paused", at: 50)
        #expect(scene.outcome() == .converged)
        scene.update("paused", at: 101)
        #expect(scene.outcome() == .failed("the update of service st_web was paused"))
        // A later update by hand was taken back, so the revision runs again.
        scene.update("rollback_completed", at: 150)
        #expect(scene.outcome() == .converged)
        scene.service.spec.taskTemplate.containerSpec?.image = "older"
        #expect(scene.outcome() == .failed("service st_web was rolled back"))
        scene.update("rollback_completed", at: 50)
        #expect(scene.outcome() == .unknown)
    }

    @Test func `crashing tasks fail their own revision, and their output is not quoted`() throws {
        var scene: Scene = try Scene()
        (scene.tasks[0].status.state, scene.tasks[0].status.err) = (.failed, "password hunter2 is wrong")
        scene.judge(ServiceVerdict(.down, .exited, "a task has exited"))
        #expect(scene.outcome() == .failed("service st_web was down (a task has exited)"))
        #expect(scene.outcome(current: []) == .inProgress)
        scene.judge(ServiceVerdict(.down, .nodeSilent))
        #expect(scene.outcome() == .unknown)
    }

    @Test func `a rollback converges without the migration that it has left alone`() throws {
        let wanted = try specs(
            """
            services:
              migrate: {image: x, deploy: {mode: replicated-job}}
              web: {image: x, depends_on: {migrate: {condition: service_completed_successfully}}}
            """)
        let state = VersionTests.deployed(wanted)
        var services = state.services.sorted { $0.spec.name < $1.spec.name }
        services[0].spec.taskTemplate.containerSpec?.image = "newer"
        let task = SwarmTask(id: "t", serviceID: services[1].id, status: .init(state: .running), desiredState: .running)
        let progress = ServiceProgress.all(services, tasks: [task], current: ["t"], nodes: [])
        let judge = OutcomeJudge(services: services, progress: progress, networks: state.networks, now: Scene.time(200))
        #expect(judge.outcome(of: Revision(1, of: wanted), deployedAt: Scene.time(100)) == .converged)
    }

    @Test func `a server on the loopback address fails as it does in a wait`() throws {
        var scene: Scene = try Scene()
        scene.judge(ServiceVerdict(.unreachable, .loopbackOnly))
        #expect(scene.outcome() == .failed("service st_web was unreachable"))
    }

    @Test func `an edit that was not applied stays a failure although the services work`() {
        let outcome = RevisionOutcome.incomplete("not applied: network st_default")
        let known = history([(outcome.labelValue, nil)])
        #expect(known[1] == outcome && outcome.name == "failed" && !known.isOpen)
        #expect(outcome.followed(by: .converged) == .converged)
    }

    /// Each revision has its own label, and that about its predecessor.
    private func history(_ labels: [(own: String?, predecessor: String?)]) -> OutcomeHistory {
        OutcomeHistory(
            labels.enumerated().map { index, item in
                var all: [String: String] = [StackLabel.revision: String(index + 1)]
                (all[RevisionOutcome.label], all[RevisionOutcome.predecessorLabel]) = (item.own, item.predecessor)
                return Config(id: "c\(index)", spec: ConfigSpec(name: "c\(index)", labels: all))
            })
    }

    @Test func `a replaced revision keeps what was seen of it, and no more`() {
        var all: OutcomeHistory = history([
            (nil, nil), ("unknown", "unknown"), ("failed: a", "converged"), ("unknown", "unknown"),
            ("unknown", RevisionOutcome.inProgress.labelValue),
        ])
        #expect((1...5).map { all[$0] } == [.unknown, .converged, .failed("a"), .unknown, .unknown] && all.isOpen)
        let seen: [RevisionOutcome] = [.inProgress, .failed("b"), .unknown, .converged, .failed("c")]
        let kept: [RevisionOutcome] = seen.map { outcome in
            all.note(outcome)
            return all[5]
        }
        #expect(kept == [.inProgress, .failed("b"), .failed("b"), .converged, .converged])
        #expect(!history([(nil, nil)]).isOpen && !history([("converged", nil)]).isOpen)
    }

    @Test func `a rollback to a failed revision names the last good one`() {
        let all: OutcomeHistory = history([("converged", nil), ("converged", nil), (nil, nil), ("failed: no", nil)])
        let good: String = "The last one that converged is revision 2: `swarmctl stack rollback --to 2 st`."
        #expect(
            all.warning(aboutRollbackTo: 4, of: "st") == "Revision 4 of stack st failed when it was deployed: no. "
                + good)
        #expect(all.warning(aboutRollbackTo: 3, of: "st") == nil)
        #expect(all.rollbackAdvice(for: "st") == good)
        #expect(history([("failed: no", nil)]).rollbackAdvice(for: "st")?.hasSuffix("known to have converged.") == true)
        #expect(history([]).rollbackAdvice(for: "st") == nil)
    }
}
