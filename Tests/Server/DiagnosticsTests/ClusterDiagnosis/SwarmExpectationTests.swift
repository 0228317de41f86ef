import Dispatching
import LoadBalancer
import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct SwarmExpectationTests {
    private let vip = "virtual IP 10.0.1.2 of service web on network app"
    private let remotes = [SampleSwarm.app(11): SampleSwarm.dataPath(1), SampleSwarm.app(13): SampleSwarm.dataPath(3)]

    @Test func `a healthy node sends no rows`() {
        let swarm = SampleSwarm()
        let assignment = Assignment(of: swarm.store, node: "n2")
        let port = PublishedPort.Key(transport: .tcp, port: 8080)
        let mesh = ForwardingTable(
            remotes: [
                SampleSwarm.ingress(11): SampleSwarm.dataPath(1), SampleSwarm.ingress(13): SampleSwarm.dataPath(3),
            ],
            doors: [SampleSwarm.dataPath(1), SampleSwarm.dataPath(3)])
        let response = swarm.response([
            TableID(.store): ObservedTable(swarm.store, comparesContent: true),
            TableID(.assignment): ObservedTable(assignment),
            TableID(.endpoints, network: "app"): ObservedTable(endpointsIn: assignment, on: "app"),
            TableID(.endpoints, network: "ingress"): ObservedTable(endpointsIn: assignment, on: "ingress"),
            TableID(.dns, network: "app"): ObservedTable([
                "web": ["10.0.1.2"], "tasks.web": ["10.0.1.13", "10.0.1.11", "10.0.1.12"],
            ]),
            TableID(.ports, network: "ingress"): ObservedTable(
                ports: [port: Set((11...13).map(SampleSwarm.ingress))], assignment),
            TableID(.forwarding, network: "app"): ObservedTable(ForwardingTable(remotes: remotes)),
            TableID(.forwarding, network: "ingress"): ObservedTable(mesh),
        ])
        #expect(response.tables.count == 8)
        #expect(response.tables.filter { !$0.buckets.isEmpty } == [])
    }

    @Test func `missing and stale backends are named by task and node`() {
        #expect(
            SampleSwarm().messages(backends: 11, 12, 99) == [
                "\(vip) does not lead to task web.3 on node3 (10.0.1.13)", "\(vip) wrongly leads to 10.0.1.99",
            ])
        let stale = ObservedTable(virtualIPs: [SampleSwarm.app(7): [SampleSwarm.app(11)]])
        #expect(SampleSwarm().messages(.virtualIPs, on: "app", stale).last?.hasPrefix("10.0.1.7, which the") == true)
    }

    @Test func `tasks that are unready or stopping are no backends`() {
        var swarm = SampleSwarm()
        swarm.changeTask("t1") { $0.status.isNotReady = true }
        swarm.changeTask("t3") { $0.desiredState = .shutdown }
        #expect(swarm.messages(backends: 12).isEmpty)
        #expect(swarm.messages(backends: 11, 12) == ["\(vip) wrongly leads to task web.1 on node1 (10.0.1.11)"])
        // They still need their forwarding entries.
        #expect(swarm.messages(.forwarding, on: "app", ObservedTable(ForwardingTable(remotes: remotes))).isEmpty)
    }

    @Test func `prefer-local may use some of the tasks, but not none`() {
        let swarm = SampleSwarm(options: ["lb.policy": "prefer-local"])
        #expect(swarm.messages(backends: 12).isEmpty)
        #expect(swarm.messages().count == 3)
        #expect(swarm.messages(backends: 12, 99).count == 1)
    }

    @Test func `a canary task may be missing, but no stable one`() {
        var swarm = SampleSwarm()
        swarm.changeTask("t3") { $0.isCanary = true }
        #expect(swarm.messages(backends: 11, 12).isEmpty)
        #expect(swarm.messages(backends: 11, 12, 13).isEmpty)
        #expect(swarm.messages(backends: 12, 13) == ["\(vip) does not lead to task web.1 on node1 (10.0.1.11)"])
    }

    @Test func `a node may leave out an outside address only if it probes it`() {
        let outside = ["external.addresses": "198.51.100.7"]
        #expect(
            SampleSwarm(options: outside).messages(backends: 11, 12, 13) == ["\(vip) does not lead to 198.51.100.7"])
        let probed = SampleSwarm(options: outside.merging(["ready.tcp": "80"]) { $1 })
        #expect(probed.messages(backends: 11, 12, 13).isEmpty)
    }

    @Test func `wrong DNS answers are reported, and unread ones are not`() {
        var table = ObservedTable(["web": ["10.0.1.9"]])
        table.unknownKeys = ["tasks.web"]
        #expect(
            SampleSwarm().messages(.dns, on: "app", table) == [
                "web on network app does not resolve to 10.0.1.2", "web on network app wrongly resolves to 10.0.1.9",
            ])
    }

    @Test func `forwarding entries follow where tasks run`() {
        var table = ForwardingTable(remotes: remotes)
        table.neighbours[SampleSwarm.app(11)] = nil
        table.tunnels[MACAddress(derivedFrom: SampleSwarm.app(12))] = SampleSwarm.dataPath(3)
        #expect(
            SampleSwarm().messages(.forwarding, on: "app", ObservedTable(table)) == [
                "network app has no neighbour entry for task web.1 on node1 (10.0.1.11)",
                "network app has a stale VXLAN forwarding entry to 192.0.2.3 for task web.2 on node2 (10.0.1.12)",
            ])
    }

    @Test func `a stuck assignment stays the same difference while the store goes on`() {
        var swarm = SampleSwarm()
        let held = [TableID(.assignment): ObservedTable(Assignment(of: swarm.store, node: "n2"))]
        swarm.changeTask("t2") { $0.desiredState = .shutdown }
        let first = swarm.differences(held)
        #expect(first.map(\.message) == ["the assignment has task web.2.t2 at version 3 instead of version 5"])
        swarm.changeTask("t2") { $0.desiredState = .remove }
        #expect(swarm.differences(held).map(\.id) == first.map(\.id))
    }

    @Test func `stores differ by content at the same version`() {
        let other = SampleSwarm(options: ["lb.policy": "source-hash"]).store
        let found = SampleSwarm().messages(.store, ObservedTable(other, comparesContent: true))
        #expect(found.count == 1 && found[0].hasPrefix("the manager's store has service web at version 1 with digest"))
    }

    @Test func `one changed row among thousands sends one bucket`() {
        let rows = Dictionary(uniqueKeysWithValues: (0..<5000).map { ("name\($0)", ["\($0)"]) })
        let expected = ExpectedTable(TableID(.dns), rows.mapValues { .init(subject: "", values: $0) })
        var (observed, budget) = (ObservedTable(rows), 1000)
        observed.rows["name77"] = nil
        let report = observed.report(against: expected.digest, rowBudget: &budget)
        #expect(report.buckets.count == 1 && report.rows.count < 64)
        #expect(expected.mismatches(in: report).map(\.missing) == [["77"]])
    }

    @Test func `differences beyond the limit of rows are still reported`() {
        let wrong = [TableID(.dns, network: "app"): ObservedTable(["web": ["10.0.1.9"]])]
        #expect(
            SampleSwarm().differences(wrong, rowBudget: 0).map(\.message) == ["more entries differ than were compared"])
    }

    @Test(arguments: [(0, 60, 0), (30, 31, 0), (64, 65, 5), (-7, 50, -7)])
    func `a clock's offset leaves out what the round trip explains`(received: Int64, finished: Int64, offset: Int64) {
        func time(_ seconds: Int64) -> Timestamp { Timestamp(nanoseconds: seconds * 1_000_000_000) }
        var response = InspectionResponse(receivedAt: time(received))
        response.finishedAt = time(finished)
        let found = ClockOffset(response, (time(0), time(60)))
        #expect(found.value == .seconds(offset))
        #expect((found.difference(from: "node1") == nil) == (offset == 0))
    }
}
