import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct DefaultLogTests {
    private static let central: Driver = Driver(name: "syslog", options: ["syslog-format": "swarm"])
    private var node: NodeHarness = NodeHarness()

    init() { node.start() }

    private var stored: Driver? { node.store.cluster?.spec.taskDefaults?.logDriver }

    /// Returns the reason for a refusal.
    private mutating func update(_ defaults: TaskDefaults?) throws -> String? {
        let cluster: Cluster = try #require(node.store.cluster)
        var spec: ClusterSpec = cluster.spec
        spec.taskDefaults = defaults
        let result = node.request(.updateSwarm(version: cluster.version.index, spec, SwarmRotation()))
        guard case .failure(let error)? = result else { return nil }
        return error.message
    }

    @Test mutating func `the leader refuses a default that would fail tasks`() throws {
        let refusal: String? = try update(TaskDefaults(logDriver: Driver(name: "loki")))
        #expect(refusal?.contains("no log driver named 'loki'") == true && stored == nil)
    }

    @Test mutating func `a spec without task defaults keeps them, and empty ones clear them`() throws {
        let refusals: [String?] = [try update(TaskDefaults(logDriver: Self.central)), try update(nil)]
        #expect(refusals == [nil, nil] && stored == Self.central)
        let refusal: String? = try update(TaskDefaults())
        #expect(refusal == nil && stored == nil)
    }

    @Test(arguments: [nil, "local"]) mutating func `log options without a driver warn`(name: String?) throws {
        #expect(try update(TaskDefaults(logDriver: Self.central)) == nil)
        var spec: ServiceSpec = NodeHarness.spec("web")
        spec.taskTemplate.logDriver = Driver(name: name, options: ["max-size": "10m"])
        let response: ControlResponse? = try node.request(.createService(spec, registryAuth: nil))?.get()
        guard case .created(_, let warnings)? = response else { throw SwarmError(.internal, "nothing was created") }
        #expect(warnings.contains { $0.contains("sends no central logs") } == (name == nil))
    }

    @Test mutating func `a container's labels do not choose the names in its log`() throws {
        var spec: ServiceSpec = NodeHarness.spec("shop_web")
        spec.labels = [StackLabel.namespace: "shop"]
        spec.taskTemplate.containerSpec?.labels = [StackLabel.namespace: "bank", Label.serviceName: "bank_db"]
        _ = try node.createService(spec)
        let request: ContainerRequest = try #require(node.requests.values.first)
        #expect(request.stack == "shop" && request.serviceName == "shop_web")
        #expect(request.nodeName == "node-1")
    }
}
