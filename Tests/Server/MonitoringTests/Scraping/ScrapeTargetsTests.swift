import Monitoring
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct ScrapeTargetsTests {
    private var store = ObjectStore()

    private mutating func add(_ name: String, stack: String = "shop", port: String? = "80", _ states: TaskState...) {
        var service = Service(id: name)
        service.spec.name = name
        service.spec.mode.replicated = ReplicatedMode(replicas: name == "off" ? 0 : 1)
        service.spec.labels = [StackLabel.namespace: stack]
        service.spec.labels?[ScrapeLabels.port] = port
        var actions: [StoreAction] = [.create(.service(service))]
        for (index, state) in states.enumerated() {
            var task = SwarmTask(id: "\(name)\(index)")
            (task.serviceID, task.slot, task.nodeID) = (name, index + 1, "n")
            (task.desiredState, task.status.state) = (state.isTerminal ? .shutdown : .running, state)
            actions.append(.create(.task(task)))
        }
        _ = store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }

    private var targets: ScrapeTargets {
        ScrapeTargets(store, for: Principal(.daemon, role: .viewer, stacks: ["shop"]))
    }

    private func outcome(_ id: String) -> String {
        do { return try targets.find(id).page.description } catch { return error.message }
    }

    @Test mutating func `what should run stays a target, and says why it is down`() {
        add("web", .running, .pending, .failed)
        add("dead", .failed)
        add("typo", port: "http", .running)
        add("off")
        let paths = targets.groups(at: "a").compactMap { $0.labels["__metrics_path__"] }.sorted()
        #expect(paths == ["/targets/dead", "/targets/typo0", "/targets/web0", "/targets/web1"])
        #expect(outcome("web0") == "80/metrics")
        #expect(outcome("web1") == "the task is not running")
        #expect(outcome("dead") == "the service has no task")
        #expect(outcome("typo0") == ScrapeLabels.requirement)
    }

    @Test mutating func `a scraper reaches neither other stacks nor services that do not ask`() {
        add("vault", stack: "bank", .running)
        add("quiet", port: nil, .running)
        #expect(targets.groups(at: "a").isEmpty)
        for id in ["vault", "vault0", "quiet0", "missing"] { #expect(outcome(id) == "no such target") }
    }

    @Test(arguments: ["metrics", "/a b", "/a\r\nHost: x", ""])
    func `a path is only a path`(path: String) throws {
        let labels = try #require(ScrapeLabels([ScrapeLabels.port: "80", ScrapeLabels.path: path]))
        #expect(labels.page == nil)
    }
}
