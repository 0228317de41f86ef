import SwarmCore
import SwarmModel
import Testing

@testable import Compose

@Suite struct SettlingTests {
    /// A service with one task. The command wrote it at second 1,000, and looks at it from then on.
    private struct Scene {
        var before: Service?
        var service = Service(id: "s", spec: ServiceSpec(name: "web"))
        var tasks = [SwarmTask(id: "t", serviceID: "s", slot: 1, nodeID: "n", desiredState: .running)]

        init(startedAt start: Int, isNew: Bool = false) {
            service.spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1))
            service.updatedAt = Self.date(1000)
            before = isNew ? nil : service
            tasks[0].createdAt = Self.date(start)
            tasks[0].status.state = .running
            tasks[0].status.timestamp = Self.date(start)
        }

        static func date(_ seconds: Int) -> Timestamp { Timestamp(nanoseconds: Int64(seconds) * 1_000_000_000) }

        var progress: ServiceProgress {
            ServiceProgress(service, tasks: tasks, current: Set(tasks.map(\.id)), lost: [])
        }

        mutating func monitor(seconds: Int64) {
            service.spec.updateConfig = UpdateConfig()
            service.spec.updateConfig?.monitor = seconds * 1_000_000_000
        }

        mutating func judge(_ state: ServiceVerdict.State, _ reason: StatusReason) {
            service.serviceStatus = ServiceStatus(runningTasks: 1, desiredTasks: 1, completedTasks: 0)
            service.serviceStatus?.verdict = ServiceVerdict(state, reason)
        }

        /// After how many seconds the wait ends.
        func seconds(isChanged: Bool = true, timeout: Duration = .zero, clockError: Int = 0) -> Int? {
            var settling = Settling(isChanged: isChanged, from: before, timeout: timeout)
            return (0...2000).first {
                settling.observe(progress, at: .zero + .seconds($0), date: Self.date(1000 + $0 + clockError)) == .over
            }
        }
    }

    @Test(arguments: [-3600, 0, 3600])
    func `a new task is watched for its monitoring period, whatever the client's clock says`(error: Int) {
        var scene = Scene(startedAt: 1000, isNew: true)
        #expect(scene.seconds(clockError: error) == 5)
        scene.monitor(seconds: 20)
        #expect(scene.seconds(clockError: error) == 20)
    }

    @Test func `the time for which the leader has watched an update is not spent again`() {
        var scene = Scene(startedAt: 980)
        scene.monitor(seconds: 20)
        scene.service.updateStatus = UpdateStatus(
            state: "completed", startedAt: Scene.date(970), completedAt: Scene.date(1000))
        #expect(scene.seconds() == 0)
        scene.tasks[0].status.timestamp = Scene.date(995)
        #expect(scene.seconds() == 15)
    }

    @Test func `a task that replaces a crashed one is watched from its own start`() {
        var scene = Scene(startedAt: 1000, isNew: true)
        var settling = Settling(isChanged: true)
        _ = settling.observe(scene.progress, at: .zero, date: .zero)
        scene.tasks[0].id = "next"
        let afterRestart = settling.observe(scene.progress, at: .zero + .seconds(4), date: .zero)
        #expect(afterRestart == .monitoring(.seconds(5)))
        scene.tasks[0].status.state = .failed
        let afterCrash = settling.observe(scene.progress, at: .zero + .seconds(20), date: .zero)
        #expect(afterCrash == nil)
    }

    @Test func `a change that starts no task waits only for what it sets off`() {
        var scene = Scene(startedAt: 900)
        scene.monitor(seconds: 600)
        #expect(scene.seconds(isChanged: false) == 0)
        var fewer = scene
        fewer.before?.spec.mode.replicated?.replicas = 3
        #expect(fewer.seconds() == 0)
        fewer.tasks.append(SwarmTask(id: "u", slot: 2, status: TaskStatus(state: .running), desiredState: .remove))
        #expect(fewer.seconds() == 5)
        scene.service.spec.labels = ["team": "a"]
        #expect(scene.seconds() == 1)
        scene.service.spec.labels = ["com.swarmd.ready.tcp": "80"]
        #expect(scene.seconds() == 5)
    }

    @Test(arguments: [StatusReason.loopbackOnly, .wrongPort, .notListening])
    func `a server that may be loading its data has all the time that the user allows`(reason: StatusReason) {
        var scene = Scene(startedAt: 1000, isNew: true)
        scene.judge(.unreachable, reason)
        #expect(scene.seconds() == 600 && scene.seconds(timeout: .seconds(1800)) == 1800)
        #expect(scene.progress.verdict?.failsDeployment(of: scene.service.spec) == true)
    }

    @Test func `a mistake that time cannot cure fails soon`() {
        var scene = Scene(startedAt: 1000, isNew: true)
        scene.judge(.unreachable, .badRoute)
        #expect(scene.seconds() == 5 && scene.progress.verdict?.failsDeployment(of: scene.service.spec) == true)
        var old = Scene(startedAt: 0)
        old.judge(.unreachable, .wrongPort)
        #expect(old.seconds(isChanged: false) == 5)
    }

    @Test func `a worker that publishes a port and listens nowhere passes, after a slow server would have started`() {
        var scene = Scene(startedAt: 1000, isNew: true)
        scene.service.spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 5678)])
        scene.judge(.unreachable, .notListening)
        #expect(scene.seconds() == 60 && scene.seconds(isChanged: false, clockError: 100) == 0)
        #expect(scene.progress.verdict?.failsDeployment(of: scene.service.spec) == false)
        scene.service.serviceStatus?.verdict?.isServer = true
        #expect(scene.seconds() == 600 && scene.progress.verdict?.failsDeployment(of: scene.service.spec) == true)
    }

    @Test func `a task that is failing its health check holds the wait`() {
        var scene = Scene(startedAt: 900)
        scene.tasks[0].status.message = "health check failed (1 of 3)"
        scene.tasks[0].status.reason = .failingHealthCheck
        #expect(scene.progress.complaint == "health check failed (1 of 3)" && scene.seconds() == 600)
    }

    @Test func `one way in that works is enough`() {
        var scene = Scene(startedAt: 900)
        scene.judge(.degraded, .loopbackOnly)
        #expect(scene.seconds(isChanged: false) == 0)
        #expect(scene.progress.verdict?.failsDeployment(of: scene.service.spec) == false)
    }
}
