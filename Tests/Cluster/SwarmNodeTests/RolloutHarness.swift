import Dispatching
import Execution
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// One node with the service `web`, whose versions differ in their image.
struct RolloutHarness {
    var node: NodeHarness = NodeHarness()
    private(set) var id: ObjectID = ""

    init(replicas: UInt64 = 4, _ change: (inout ServiceSpec) -> Void = { _ in }) throws {
        node.codec.isPacked = true
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "app")))
        var spec: ServiceSpec = NodeHarness.spec("web", replicas: replicas, networks: ["app"], image: "v1")
        change(&spec)
        id = try node.createService(spec)
        node.advance(.seconds(1))
    }

    var service: Service { node.store.services[id] ?? Service(id: "removed") }
    var state: String? { service.updateStatus?.state }
    var message: String { service.updateStatus?.message ?? "" }
    var tasks: [SwarmTask] { node.tasks(id) }
    var wanted: [SwarmTask] { tasks.filter { $0.desiredState <= .running } }
    /// The images of the running tasks, sorted.
    var images: [String] { node.running(id).map(\.image).sorted() }
    var history: [ServiceRevision] {
        get throws { try ServiceHistory(of: service, in: node.store).revisions }
    }

    /// What the dispatcher has sent to the node: the share, and how many serving endpoints each side has.
    var traffic: Traffic {
        let endpoints: ServiceEndpoints? = node.held?.assignment.services.first { $0.id == id }
        return endpoints.map { Traffic($0) } ?? Traffic(nil, canary: 0, stable: 0)
    }

    mutating func pass(_ seconds: Int) { node.advance(.seconds(seconds)) }

    mutating func update(_ change: (inout ServiceSpec) -> Void) throws {
        try node.updateService(id, change)
        pass(1)
    }

    mutating func deploy(_ image: String) throws { try update { $0.taskTemplate.containerSpec?.image = image } }
    mutating func promote(_ action: String = "promote") throws { try update { $0.set("do", action) } }

    mutating func rollBack() throws {
        var options: ServiceUpdateOptions = ServiceUpdateOptions()
        options.rollback = true
        try node.updateService(id, options: options) { _ in }
        pass(1)
    }

    mutating func rollBack(to revision: Int) throws {
        try node.demand(ServiceHistory(of: service, in: node.store).rollback(to: revision))
        pass(30)
    }

    func task(_ image: String) throws -> SwarmTask { try #require(wanted.first { $0.image == image }) }

    mutating func crash(_ image: String) throws {
        let taskID: ObjectID = try task(image).id
        node.exit(try #require(node.machine.agent.containerID(ofTask: taskID)), code: 1)
    }

    mutating func setReady(_ image: String, _ isReady: Bool) {
        for task in wanted where task.image == image {
            node.send(.agent(.task(task.id, .readiness(isReady: isReady, reason: isReady ? "" : "status 503"))))
        }
    }

    /// The message of the error that the request gets.
    mutating func refusal(_ request: (inout RolloutHarness) throws -> Void) -> String {
        let before: Service = service
        do { try request(&self) } catch {
            #expect(service == before)
            return (error as? SwarmError)?.message ?? "\(error)"
        }
        return "accepted"
    }
}

struct Traffic: Equatable {
    var share: String?
    var canary: Int
    var stable: Int

    init(_ share: String?, canary: Int, stable: Int) {
        (self.share, self.canary, self.stable) = (share, canary, stable)
    }

    init(_ service: ServiceEndpoints) {
        let serving: [TaskEndpoint] = service.endpoints.filter(\.isServing)
        let canaries: Int = serving.count { $0.isCanary == true }
        self.init(service.canaryShare?.description, canary: canaries, stable: serving.count - canaries)
    }
}

extension SwarmTask {
    var image: String { spec.containerSpec?.image ?? "" }
}

extension ServiceSpec {
    mutating func set(_ option: String, _ value: String?) {
        var all: [String: String] = labels ?? [:]
        all[ServiceOptionTable.prefix + option] = value
        labels = all
    }

    mutating func scale(to replicas: UInt64) { mode = ServiceMode(replicated: ReplicatedMode(replicas: replicas)) }
}
