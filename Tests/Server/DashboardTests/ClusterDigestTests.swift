import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Dashboard

@Suite struct ClusterDigestTests {
    private static let shop = Audience.viewer(of: "shop")

    private var swarm = FakeSwarm()
    private var digest = ClusterDigest()

    init() {
        swarm.addService("web", stack: "shop", on: ["n1", "n2"])
        swarm.addService("ledger", stack: "bank", on: ["n1"])
        swarm.addService("loose")
        _ = digest.update(to: swarm.view)
    }

    private mutating func change(for audience: Audience = .all) throws -> JSON {
        try JSON(digest.update(to: swarm.view).members(for: audience))
    }

    @Test func `a snapshot has the caller's stacks and all nodes, and no environment`() throws {
        let (all, limited) = (digest.snapshot(for: .all), digest.snapshot(for: Self.shop))
        #expect(try JSON(all)["Services"].ids == ["ledger", "loose", "web"])
        #expect(!all.compact.contains("hunter2"))
        #expect(!limited.compact.contains("ledger") && !limited.compact.contains("loose"))
        #expect(try JSON(limited)["Tasks"].ids == ["web.1", "web.2"])
        #expect(try JSON(limited)["Nodes"].ids == ["n1", "n2"])
    }

    @Test mutating func `a failed task comes with its error as text, and with its service's new counts`() throws {
        let error = "<b>\"a\"</b>\\\n\u{1b}[31m é"
        try swarm.changeTask("web.2") { ($0.status.state, $0.status.err) = (.failed, error) }
        let members = digest.update(to: swarm.view).members(for: .all)
        let line = try JSON(members)
        #expect(!members.compact.contains("\n") && line.names == ["Services", "Tasks"])
        #expect(line["Tasks"].elements.map { $0["Err"].string } == [error])
        #expect(line["Services"].elements.map { [$0["Running"].double, $0["Desired"].double] } == [[1, 2]])
    }

    @Test mutating func `a volume follows its node, and only its stack sees it`() throws {
        for service in ["ledger", "loose"] {
            try swarm.changeService(service) { service in
                service.spec.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/d")]
            }
        }
        var volume = TrackedVolume(name: "data", stack: "bank", copy: VolumeCopy(id: "c"), origin: nil)
        (volume.node, volume.hasData) = ("n2", true)
        var draft = StoreDraft(swarm.store, maximumActions: .max)
        draft.put(volume)
        for action in draft.actions { swarm.commit(action) }
        #expect(try change()["Volumes"].elements.map { $0["Services"].ids } == [["ledger", "loose"]])
        swarm.commit(.remove(.node, "n2"))
        let changes = digest.update(to: swarm.view)
        let own = try JSON(changes.members(for: .viewer(of: "bank")))["Volumes"].elements
        #expect(own.map { $0["Lost"].string } == ["removed"] && own.map { $0["Services"].ids } == [["ledger"]])
        #expect(try JSON(changes.members(for: Self.shop))["Volumes"] == .null)
        swarm.commit(.remove(.resource, TrackedVolume.resourceID(of: "data")))
        #expect(try change()["Removed"]["Volumes"].ids == ["data"])
    }

    @Test mutating func `only a caller that may read logs gets the output of a probe`() throws {
        let message = "not ready: exit code 1: private"
        try swarm.changeTask("web.1") { $0.status.err = message }
        try swarm.changeService("web") { $0.updateStatus = UpdateStatus(state: "paused", message: message) }
        let changes = digest.update(to: swarm.view)
        for (audience, shown) in [(Audience.all, message), (Self.shop, "not ready: exit code 1")] {
            for line in [try JSON(changes.members(for: audience)), try JSON(digest.snapshot(for: audience))] {
                #expect(line["Tasks"].elements.compactMap { $0["Err"].string } == [shown])
                #expect(line["Services"].elements.compactMap { $0["UpdateStatus"]["Message"].string } == [shown])
            }
        }
    }

    @Test mutating func `an update makes the old tasks outdated`() throws {
        try swarm.changeService("web") { $0.spec.taskTemplate.containerSpec?.image = "busybox:2" }
        let line = try change()
        #expect(line["Tasks"].elements.map { $0["Outdated"] } == [.flag(true), .flag(true)])
        #expect(line["Services"].elements.map { $0["UpToDate"].double } == [0])
    }

    @Test mutating func `changes that a caller cannot see send it nothing`() throws {
        try swarm.changeTask("web.1") { $0.isUnrouted = true }
        swarm.commit(.remove(.service, "ledger"))
        #expect(try change(for: Self.shop).names == [])
    }

    @Test mutating func `a service that changes its stack leaves one view and enters another, with its tasks`() throws {
        try swarm.changeService("ledger") { $0.spec.labels = [StackLabel.namespace: "shop"] }
        let changes = digest.update(to: swarm.view)
        let former = try JSON(changes.members(for: .viewer(of: "bank")))
        #expect(former.names == ["Removed"] && former["Removed"]["Tasks"].ids == ["ledger.1"])
        #expect(try JSON(changes.members(for: Self.shop))["Tasks"].ids == ["ledger.1"])
    }

    @Test mutating func `removals are found beside additions`() throws {
        swarm.commit(.remove(.task, "web.2"))
        swarm.commit(.remove(.service, "ledger"))
        swarm.commit(.remove(.node, "n2"))
        swarm.addService("new", on: ["n1", "n1"])
        let line = try change()
        #expect(
            ["Nodes", "Services", "Tasks"].map { line["Removed"][$0].ids } == [
                ["n2"], ["ledger"], ["ledger.1", "web.2"],
            ])
        #expect(line["Services"].ids == ["new", "web"])
        #expect(try JSON(digest.snapshot(for: .all))["Tasks"].ids == ["new.1", "new.2", "web.1"])
    }

    @Test mutating func `a lost leader shows without a commit, and an older store is ignored`() throws {
        var view = swarm.view
        view.leaderID = nil
        let line = try JSON(digest.update(to: view).members(for: Self.shop))
        #expect(line["Cluster"].names == ["ID", "NodeID"])
        let older = digest.update(to: FakeSwarm().view)
        #expect(older.members(for: .all) == [:])
    }
}
