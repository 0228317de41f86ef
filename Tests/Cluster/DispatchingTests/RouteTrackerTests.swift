import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

/// Nodes `a` and `b` each run a task on one network. Node `c` has none.
@Suite struct RouteTrackerTests {
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: LeaderClaim(epoch: 0, term: 1, nodeID: "m"), at: .zero)
    private var tracker = RouteTracker()
    private var now = Instant.zero
    private var peers: [ObjectID: RouteTracker.Peer] = [:]
    private var requests: [(node: ObjectID, position: StreamPosition)] = []
    private var overdue: [ObjectID] = []

    init() {
        var service = Service(id: "web")
        service.spec = ServiceSpec(name: "web")
        service.spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "app")]
        var ingress = Network(id: "ingress")
        ingress.spec = NetworkSpec(name: "ingress", ingress: true)
        var app = Network(id: "app")
        app.spec = NetworkSpec(name: "app")
        commit([.create(.cluster(Cluster(id: "c"))), .create(.network(ingress)), .create(.network(app))])
        commit(["a", "b", "c"].map { .create(.node(Node(id: $0))) } + [.create(.service(service))])
        commit([.create(.task(Self.task("ta", on: "a"))), .create(.task(Self.task("tb", on: "b")))])
        for node in ["a", "b", "c"] { open(node) }
    }

    private static func task(_ id: ObjectID, on node: ObjectID, network: ObjectID = "app") -> SwarmTask {
        var task = SwarmTask(id: id, serviceID: "web", nodeID: node, status: TaskStatus(state: .running))
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: network))]
        return task
    }

    private mutating func open(_ node: ObjectID) {
        _ = dispatcher.receive(.open(attempt: 1, held: [:]), from: node, store, managers: [], at: now)
    }

    private mutating func commit(_ actions: [StoreAction]) {
        tracker.note(store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1))
        _ = dispatcher.storeChanged(store, managers: [], at: now)
        step()
    }

    private mutating func step() {
        let outcome = tracker.advance(store, dispatcher, at: now) { [peers] in peers[$0] ?? .confirms }
        overdue += outcome.overdue
        for outgoing in outcome.messages {
            if case .confirmRoutes(let position) = outgoing.message { requests.append((outgoing.node, position)) }
        }
        if tracker.hasResults { commit(tracker.takeResults(for: store, limit: 100)) }
    }

    private mutating func pass(_ duration: Duration) {
        let end = now + duration
        while let next = tracker.nextDeadline, next <= end {
            now = next
            step()
        }
        now = end
    }

    @Test mutating func `a new task is not routed while it awaits the other tasks' ports`() {
        var task = Self.task("new", on: "a")
        task.awaitsRouting = true
        task.status.ownPorts = OwnPorts(awaited: [TaskPort(80)])
        commit([.create(.task(task))])
        pass(.seconds(50))
        #expect(requests.isEmpty && store.tasks["new"]?.isRoutedEverywhere == false)
        task = store.tasks["new"] ?? task
        task.status.ownPorts = OwnPorts(open: [TaskPort(80)])
        commit([.update(.task(task))])
        answer("a", "b")
        #expect(store.tasks["new"]?.isRoutedEverywhere == true)
    }

    private mutating func stop(_ id: ObjectID) {
        guard var task = store.tasks[id] else { return }
        task.desiredState = .shutdown
        commit([.update(.task(task))])
    }

    private mutating func answer(_ nodes: ObjectID...) {
        for node in nodes {
            guard let request = requests.last(where: { $0.node == node }) else { continue }
            tracker.confirm(request.position, by: node)
            step()
        }
    }

    private func isUnrouted(_ id: ObjectID) -> Bool { store.tasks[id]?.isUnrouted == true }

    @Test mutating func `a task is unrouted when the nodes on its network have confirmed, with one write`() {
        stop("ta")
        let index = store.index
        #expect(requests.map(\.node) == ["a", "b"])
        answer("a")
        #expect(!isUnrouted("ta"))
        answer("b")
        #expect(isUnrouted("ta"))
        #expect(store.index == index + 1)
    }

    @Test mutating func `an answer does not cover a later change`() {
        stop("ta")
        stop("tb")
        #expect(requests.count == 2)
        answer("a", "b")
        #expect(isUnrouted("ta") && !isUnrouted("tb"))
        answer("a", "b")
        #expect(isUnrouted("tb"))
    }

    @Test mutating func `nobody is asked before the dispatcher has sent the change`() throws {
        var task = try #require(store.tasks["ta"])
        task.desiredState = .shutdown
        let commit = store.apply(Transaction(actions: [.update(.task(task))], time: .zero), at: store.index + 1)
        tracker.note(commit)
        dispatcher.note(commit)
        _ = dispatcher.follow(store, managers: [], at: now)
        step()
        let round = dispatcher.beginRound(store, at: now)
        pass(.seconds(1))
        #expect(requests.isEmpty && !isUnrouted("ta"))
        _ = dispatcher.finishRound(try #require(round).run(), at: now)
        tracker.roundFinished()
        step()
        answer("a", "b")
        #expect(isUnrouted("ta"))
    }

    @Test mutating func `a node whose last task on the network has ended is not asked`() throws {
        var task = try #require(store.tasks["tb"])
        task.status.state = .failed
        commit([.update(.task(task))])
        stop("ta")
        #expect(requests.map(\.node) == ["a"])
    }

    @Test mutating func `every node confirms a new task behind a published port`() {
        var task = Self.task("new", on: "a", network: "ingress")
        task.awaitsRouting = true
        commit([.create(.task(task))])
        answer("a", "b")
        #expect(store.tasks["new"]?.awaitsRouting == true)
        answer("c")
        #expect(store.tasks["new"]?.awaitsRouting == nil)
    }

    @Test mutating func `a silent node is asked again and waited for until the timeout`() {
        stop("ta")
        answer("a")
        pass(DrainSettings.confirmationTimeout - .seconds(1))
        #expect(!isUnrouted("ta"))
        #expect(requests.count { $0.node == "b" } == 30)
        pass(.seconds(1))
        #expect(isUnrouted("ta"))
        #expect(overdue == ["b"])
        #expect(tracker.nextDeadline == nil)
    }

    @Test mutating func `an answer from before a restart does not count for later changes`() {
        stop("ta")
        answer("a", "b")
        dispatcher.endSession(of: "b")
        stop("tb")
        answer("a", "b")
        #expect(!isUnrouted("tb"))
        open("b")
        pass(.seconds(1))
        answer("b")
        #expect(isUnrouted("tb"))
    }

    @Test mutating func `the wait for a node ends when its host is found dead`() {
        stop("ta")
        answer("a")
        peers["b"] = .gone
        pass(.milliseconds(250))
        #expect(isUnrouted("ta"))
        #expect(overdue.isEmpty)
    }

    @Test mutating func `a new leader asks again`() {
        stop("ta")
        answer("a")
        (tracker, requests) = (RouteTracker(), [])
        step()
        #expect(requests.map(\.node) == ["a", "b"])
        answer("a", "b")
        #expect(isUnrouted("ta"))
    }

    @Test mutating func `a removed service's tasks stay reachable, without a name`() {
        commit([.remove(.service, "web")])
        let services = Array(Assignment(of: store, node: "a").services)
        #expect(services.flatMap(\.endpoints).map(\.taskID) == ["ta", "tb"])
        #expect(services.allSatisfy { $0.networks.isEmpty && $0.ports.isEmpty && $0.virtualIPs.isEmpty })
    }
}
