import APITypes
import SwarmModel
import Testing

@testable import Compose

/// Release commands and migration jobs, judged by the list of a deployment's writes.
@Suite struct MigrationTests {
    private func withCommand(_ version: Int) throws -> StackSpecs {
        try specs(
            """
            services:
              cache: {image: "cache:\(version)"}
              db: {image: "db:\(version)"}
              web: {image: "app:\(version)", depends_on: [db], deploy: {labels: [com.swarmd.release.command=migrate]}}
              worker: {image: "app:\(version)"}
            """)
    }

    private func withJob(_ version: Int, mode: String = "replicated-job") throws -> StackSpecs {
        try specs(
            """
            services:
              migrate: {image: "app:\(version)", networks: [net\(version)], deploy: {mode: \(mode)}}
              web: {image: "app:\(version)", depends_on: {migrate: {condition: service_completed_successfully}}}
            networks: {net\(version): {}}
            """)
    }

    private func writes(_ wanted: StackSpecs, _ plan: StackPlan, over state: StackState, waits: Bool) -> String {
        RehearsalRequest(specs: wanted, plan: plan, over: state, awaitsAll: waits).steps.compactMap { step in
            switch step {
            case .service(let spec): String(spec.name.dropFirst(3))
            case .remove(_, let name): "-\(name.dropFirst(3))"
            case .wait: "wait"
            default: nil
            }
        }.joined(separator: " ")
    }

    @Test(arguments: [false, true])
    func `the database goes before a release command, and the worker after it`(waits: Bool) throws {
        let (state, wanted) = (VersionTests.deployed(try withCommand(1)), try withCommand(2))
        var plan = StackPlan(wanted, over: state)
        #expect(writes(wanted, plan, over: state, waits: waits) == "cache db wait web wait worker")
        #expect(DeploymentOrder(wanted, plan, over: state, awaitsAll: false).waits)
        plan.services["st_web"]?.skipReleaseCommand()
        #expect(writes(wanted, plan, over: state, waits: false) == "cache db worker web")
    }

    @Test(arguments: ["service_started", "service_healthy"], ["app", "postgres"])
    func `a dependency gets the new image after the command, unless it is a database`(need: String, image: String)
        throws
    {
        func files(_ version: Int) throws -> StackSpecs {
            try specs(
                """
                services:
                  other: {image: "\(image):\(version)"}
                  web:
                    image: "\(image):\(version)"
                    depends_on: {other: {condition: \(need)}}
                    deploy: {labels: [com.swarmd.release.command=migrate]}
                """)
        }
        let (state, wanted) = (VersionTests.deployed(try files(1)), try files(2))
        let order = writes(wanted, StackPlan(wanted, over: state), over: state, waits: false)
        #expect(order == (image == "app" ? "web wait other" : "other wait web"))
    }

    @Test(arguments: [StatusReason.releaseCommandFailed, nil])
    func `the worker changes once the command has succeeded, and not after a failure`(end: StatusReason?) throws {
        let (state, wanted) = (VersionTests.deployed(try withCommand(1)), try withCommand(2))
        var rollout = DeploymentOrder(wanted, StackPlan(wanted, over: state), over: state, awaitsAll: false).rollout
        var progress = ServiceProgress()
        progress.isRunning = true
        for key in rollout.next() { rollout.receive(.applied(key)) }
        rollout.receive(.observed(["db": progress]))
        #expect(rollout.next() == ["web"])
        rollout.receive(.applied("web"))
        progress.service.updateStatus = UpdateStatus(state: "updating", message: "")
        progress.service.updateStatus?.setMessage("runs", .releaseCommandRunning)
        rollout.receive(.observed(["web": progress]))
        #expect(rollout.next().isEmpty)
        progress.service.updateStatus?.setMessage("ended", end)
        rollout.receive(.observed(["web": progress]))
        #expect(rollout.next() == (end == nil ? ["worker"] : []))
    }

    @Test func `the same file updates a new service whose command has failed`() throws {
        let wanted: StackSpecs = try withCommand(1)
        var state: StackState = VersionTests.deployed(wanted)
        #expect(StackPlan(wanted, over: state).isEmpty)
        let index: Int = try #require(state.services.firstIndex { $0.spec.name == "st_web" })
        state.services[index].updateStatus = UpdateStatus(state: "paused")
        state.services[index].updateStatus?.setMessage("no task was started", .releaseCommandFailed)
        #expect(StackPlan(wanted, over: state).touchedServices == ["st_web"])
    }

    @Test(arguments: ["replicated-job", "replicated"])
    func `a rollback neither runs nor awaits a migration, and the newer files run it again`(mode: String) throws {
        let (old, new) = (try withJob(1, mode: mode), try withJob(2, mode: mode))
        var state: StackState = VersionTests.deployed(new)
        for index in state.services.indices {
            var attachment: NetworkAttachmentConfig = state.services[index].spec.attachments[0]
            attachment.target = attachment.target.map { "id-" + $0 }
            state.services[index].spec.taskTemplate.networks = [attachment]
        }
        func plan(_ wanted: StackSpecs, isRollback: Bool = false, after restored: Revision? = nil) -> StackPlan {
            let jobs = AwaitedJobs(of: wanted, over: state, isRollback: isRollback, after: restored)
            return StackPlan(wanted, over: state, prune: .everything, jobs: jobs)
        }
        let back: StackPlan = plan(old, isRollback: true)
        #expect(writes(old, back, over: state, waits: true) == "web")
        #expect(StackRollout(old, back, over: state, awaitsAll: true).steps.map(\.key) == ["web"])
        var stopping: StackPlan = back
        let failed = SwarmTask(
            id: "t", slot: 1, status: TaskStatus(state: .failed, err: "exit 1"), desiredState: .shutdown)
        let job: Service = try #require(state.services.first { $0.spec.name == "st_migrate" })
        stopping.removeFailedJobs(
            of: old, ["st_migrate": ServiceProgress(job, tasks: [failed], current: ["t"], lost: [])])
        #expect(writes(old, stopping, over: state, waits: true) == "web wait -migrate")
        #expect(plan(new).isEmpty && plan(old).touchedServices == ["st_migrate", "st_web"])

        let index: Int = try #require(state.services.firstIndex { $0.spec.name == "st_web" })
        state.services[index].spec.taskTemplate.containerSpec?.image = "app:1"
        state.services[index].spec.labels?[StackLabel.image] = "app:1"
        let restored = Revision(3, of: old)
        #expect(writes(new, plan(new, after: restored), over: state, waits: true) == "migrate wait web")
        #expect(plan(old, after: restored).touchedServices.isEmpty)
    }
}
