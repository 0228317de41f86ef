import Dispatching
import Overlay
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct PolicyIndexTests {
    private var index = PolicyIndex()
    private var assignment = Assignment(nodeID: "n1")

    init() { assignment.networks = [Network(id: "app", spec: NetworkSpec(name: "app"))] }

    private mutating func put(_ name: String, rules: String? = nil, _ hosts: UInt32...) {
        var service = ServiceEndpoints(id: name, name: "shop_" + name, isRoundRobin: false)
        (service.networks, service.stack, service.optionLabels) = (["app"], "shop", rules.map { [AllowRule.label: $0] })
        let endpoints = hosts.map {
            TaskEndpoint(
                taskID: "\(name)\($0)", nodeID: "n2", taskName: "shop_\(name).1", containerID: "", hostname: "",
                addresses: ["app": IPv4Address($0)])
        }
        service.endpoints = KeyedList(endpoints)
        assignment.services.put(service)
    }

    /// One line for each address: its number, its owner and its rules.
    private mutating func lines() -> [String]? {
        guard let network = index.policy(for: assignment).networks["app"] else { return nil }
        return network.endpoints.map { endpoint in
            let grants = endpoint.list.flatMap { network.lists[id: $0] }?.grants.map(\.description)
            return "\(endpoint.id.value) \(endpoint.identity)"
                + (grants.map { " <- " + $0.joined(separator: ",") } ?? "")
        }
    }

    @Test mutating func `a network is protected for as long as a service has a list, with or without tasks`() {
        put("web", 2)
        #expect(lines() == nil)
        put("db", rules: "web:5432,monitoring/*,/cron")
        #expect(lines() == ["2 shop/web"])
        put("db", rules: "web:5432,monitoring/*,/cron", 3)
        #expect(lines() == ["2 shop/web", "3 shop/db <- shop/web:5432/tcp,monitoring/*,cron"])
        put("db", 3)
        #expect(lines() == nil)
    }

    @Test mutating func `an endpoint change keeps the list, and other rules replace it`() {
        put("db", rules: "web", 3)
        let before = index.policy(for: assignment).networks["app"]?.lists
        put("db", rules: "web", 4)
        #expect(index.policy(for: assignment).networks["app"]?.lists == before)
        put("db", rules: "none", 4)
        #expect(lines() == ["4 shop/db <- "])
        #expect(index.policy(for: assignment).networks["app"]?.lists.count == 1)
    }

    @Test mutating func `an address that two services claim has the access of neither`() {
        put("db", rules: "web")
        put("web", 2)
        _ = lines()
        put("other", 2)
        #expect(lines() == ["2 container 0.0.0.2"])
        put("web")
        #expect(lines() == ["2 shop/other"])
    }

    @Test mutating func `the tasks of a removed service keep their identity`() {
        put("db", rules: "web")
        put("web", 2)
        assignment.services[id: "web"]?.name = ""
        #expect(lines() == ["2 shop/web"])
    }

    @Test func `the full name of a service in the stack matches too`() {
        let sources = AllowList(id: 1, text: "shop_web", stack: "shop").grants.map(\.source)
        #expect(sources.contains(PolicyIdentity(service: "shop_web", stack: "shop")))
        #expect(!sources.contains(PolicyIdentity(service: "shop_web", stack: nil)))
    }

    @Test func `a task's list is in the networking that its start waits for, also on the default bridge`() throws {
        var node = NodeHarness()
        node.start()
        node.isNetworkStuck = true
        var spec = NodeHarness.spec("db")
        spec.labels = [AllowRule.label: "none"]
        _ = try node.createService(spec)
        #expect(node.containers.isEmpty && node.networking.sandboxes.count == 1)
        #expect(node.networking.policy.networks["bridge"]?.endpoints.compactMap(\.list).count == 1)
    }
}
