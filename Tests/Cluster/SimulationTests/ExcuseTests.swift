import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Jobs
@testable import Simulation

/// Each excuse of a check covers its reason, and not the cases that only resemble it.
@Suite struct ExcuseTests {
    private var store = ObjectStore()

    init() {
        for id in ["n1", "n2"] {
            var node = Node(id: id)
            node.description.resources.memoryBytes = 8 << 30
            commit([.create(.node(node))])
        }
    }

    @Test(arguments: [("web", true), ("other", false)])
    mutating func `only its own rivals keep a task waiting`(avoided: String, mayWait: Bool) {
        var picky = ServiceSpec(name: "picky", labels: [:])
        picky[option: "placement.avoid"] = avoided
        let running: SwarmTask = task(of: create(picky), on: "n1", .running)
        commit([.create(.task(running)), .create(.task(task(of: create(ServiceSpec(name: "web")), on: nil, .pending)))])
        #expect((RecoveryCheck.unsettled(store) == nil) == mayWait)
    }

    @Test(arguments: [true, false])
    mutating func `only its sidecar's data lets a task pass a global one`(hasData: Bool) {
        var web = ServiceSpec(name: "web")
        var agent = ServiceSpec(name: "agent")
        var shipper = ServiceSpec(name: "shipper", labels: [:])
        web.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1))
        web.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 2 << 30))
        agent.taskTemplate.resources = web.taskTemplate.resources
        shipper[option: "sidecar.of"] = "web"
        shipper.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        shipper.taskTemplate.containerSpec?.mounts = [Mount(source: "data", target: "/data")]
        var placed: SwarmTask = task(of: create(web), on: "n1", .assigned)
        _ = create(shipper)
        commit([.create(.task(task(of: create(agent), on: "n1", .pending)))])
        let before: ObjectStore = store
        var volume: TrackedVolume = Self.volume
        volume.hasData = hasData
        placed.volumeClaims = [volume.claim]
        commit([.create(.task(placed))] + actions(putting: volume))
        #expect(passes { try QueueCheck.checkPlan(from: before, to: store) } == hasData)
    }

    /// Three commits come together: a move fails, the task is placed, and no service may return any more.
    @Test(arguments: [(["web"], "n1", true), ([], "n1", false), (["web"], "n2", false)])
    mutating func `a task breaks a constraint only while it may return to its data`(
        returning: [ObjectID], node: ObjectID, isAllowed: Bool
    ) {
        var web = ServiceSpec(name: "web")
        web.taskTemplate.placement = Placement(constraints: ["node.id==n3"])
        var placed: SwarmTask = task(of: create(web), on: node, .assigned)
        var volume: TrackedVolume = Self.volume
        placed.volumeClaims = [volume.claim]
        let before: ObjectStore = store
        volume.moveFailure = .init(count: 1, time: .zero, target: "n3", reason: "full", returningServices: returning)
        var commits: [Commit] = [commit(actions(putting: volume)), commit([.create(.task(placed))])]
        volume.moveFailure?.returningServices = []
        commits.append(commit(actions(putting: volume)))
        #expect(passes { try ConstraintCheck.check(commits, from: before, to: store) } == isAllowed)
    }

    @Test func `a gap in a job's numbers stands only for the runs that its history has cut`() {
        var spec = ServiceSpec(name: "child", labels: [:])
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
        spec[option: "cron.after"] = "parent"
        spec[option: "cron.history"] = "1"
        let log = RunLog(lastNumber: 0, at: .zero)
        var parent = ScheduledJob(Service(id: "parent", spec: ServiceSpec(name: "parent")), log: log)
        var child = ScheduledJob(Service(id: "child", spec: spec), log: log)
        var cut = CutRuns()
        func instant(_ second: Int) -> Timestamp { .zero + .seconds(second) }
        func play(_ seconds: [Int], childRuns: [Int], keeping kept: UInt64) {
            for second in seconds {
                parent.log.finish(parent.log.add(.schedule, scheduledAt: instant(second)), as: .failed, nil, at: .zero)
            }
            for second in childRuns {
                child.log.finish(child.log.add(.parents, scheduledAt: instant(second)), as: .skipped, nil, at: .zero)
            }
            child.log.seenOfParents = ["parent": parent.log.finishedCount]
            child.log.removeFinished(through: child.log.finishedCount - kept, keeping: [])
            cut.observe([parent, child])
        }
        play([1], childRuns: [], keeping: 0)
        play([2, 3], childRuns: [2, 3], keeping: 1)
        // The history has room for this one.
        play([4], childRuns: [4], keeping: 0)
        let excused: [Int] = [1, 4, 2, 3].filter { cut.takeRun(of: "child", for: instant($0)) }
        #expect(excused == [2])
    }

    private static var volume: TrackedVolume {
        var volume = TrackedVolume(name: "data", stack: nil, copy: VolumeCopy(id: "c1"), origin: nil)
        volume.node = "n1"
        return volume
    }

    private func passes(_ check: () throws -> Void) -> Bool { (try? check()) != nil }

    private func actions(putting volume: TrackedVolume) -> [StoreAction] {
        var draft = StoreDraft(store, maximumActions: 10)
        draft.put(volume)
        return draft.actions
    }

    private func task(of service: Service, on node: ObjectID?, _ state: TaskState) -> SwarmTask {
        var task = SwarmTask(
            id: "task-" + service.id, spec: service.spec.taskTemplate, serviceID: service.id, slot: 1, nodeID: node)
        task.serviceLabels = service.spec.labels
        task.status.state = state
        return task
    }

    private mutating func create(_ spec: ServiceSpec) -> Service {
        let service = Service(id: spec.name, spec: spec)
        commit([.create(.service(service))])
        return service
    }

    @discardableResult private mutating func commit(_ actions: [StoreAction]) -> Commit {
        store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }
}
