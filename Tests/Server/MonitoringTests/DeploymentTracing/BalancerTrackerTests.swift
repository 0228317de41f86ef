import Dispatching
import LoadBalancer
import Overlay
import SwarmCore
import SwarmModel
import Testing
import Tracing

@testable import Monitoring

@Suite struct BalancerTrackerTests {
    /// A node that knows a service with the tasks `a` and `b`.
    private struct Node {
        var tracker = BalancerTracker()
        var tasks = TracedTasks()

        mutating func trace(_ task: ObjectID, parent: UInt64, isStopping: Bool) {
            let context = TraceContext(traceID: 1, spanID: parent, isSampled: true)
            let trace = TaskTrace(task: task, service: "s", parent: context.traceParent, isStopping: isStopping)
            tasks.add(trace, at: Timestamp(nanoseconds: 0))
        }

        /// Returns the parents of the update's spans.
        mutating func apply(backends: [ObjectID]) throws -> [UInt64?] {
            let subnet = try #require(IPv4Subnet("10.0.0.0/24"))
            let addresses = ["a": subnet.network.advanced(by: 3), "b": subnet.network.advanced(by: 4)]
            var service = ServiceEndpoints(id: "s", name: "web", isRoundRobin: false)
            let endpoints = addresses.map { id, address in
                TaskEndpoint(
                    taskID: id, nodeID: "n", taskName: id, containerID: "", hostname: "", addresses: ["net": address])
            }
            service.endpoints = KeyedList(endpoints)
            let balancer = VirtualService(
                id: "s", virtualIP: subnet.network.advanced(by: 2), backends: backends.compactMap { addresses[$0] })
            let network = DesiredNetwork(
                id: "net", name: "net", subnet: subnet, gateway: subnet.network.advanced(by: 1), mtu: 1500, vni: nil,
                isInternal: false, isIngress: false, nodeAddress: nil, services: [balancer])
            return tracker.updates(
                to: DesiredNetworking(networks: ["net": network]), services: [service], tasks: &tasks
            )
            .map { $0.span(id: 1, from: .zero, to: .zero, failures: [:]).parentID }
        }
    }

    @Test func `only the update that first adds a traced task has a span`() throws {
        var node = Node()
        node.trace("a", parent: 7, isStopping: false)
        #expect(try node.apply(backends: ["b"]) == [])
        #expect(try node.apply(backends: ["a", "b"]) == [7])
        // The task's readiness changes, and the leader sends its trace again.
        node.trace("a", parent: 7, isStopping: false)
        #expect(try node.apply(backends: ["b"]) + node.apply(backends: ["a", "b"]) == [])
    }

    @Test func `a stop replaces the task's start, and a late start does not replace the stop`() throws {
        var node = Node()
        node.trace("a", parent: 7, isStopping: false)
        _ = try node.apply(backends: ["a", "b"])
        node.trace("a", parent: 8, isStopping: true)
        node.trace("a", parent: 7, isStopping: false)
        #expect(try node.apply(backends: ["a"]) == [])
        #expect(try node.apply(backends: []) == [8])
    }
}
