import Admission
import Dispatching
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct FailoverCheckTests {
    private var swarm = PlacementSwarm(nodes: 1)

    init() throws {
        var inner = NetworkSpec(name: "inner")
        inner.isInternal = true
        for spec in [NetworkSpec(name: "app"), inner] { try swarm.submit(.createNetwork(spec)) }
    }

    @discardableResult
    private mutating func deploy(_ name: String, _ options: [String: String], on network: String = "app") throws
        -> String
    {
        try swarm.deploy(name, options) { $0.taskTemplate.networks = [NetworkAttachmentConfig(target: network)] }
    }

    private func egress(_ caller: String) throws -> PeerEgress {
        let task = try swarm.task(caller)
        return PeerEgress(limit: EgressLimit(task), task: task)
    }

    private func failsOver(_ caller: String, port: UInt16 = 80) throws -> Bool {
        let target = ServiceEndpoints(try swarm.service("a_db"), in: swarm.store)
        return try egress(caller).allowsFailover(of: target, port: port)
    }

    private mutating func deployBeforeUpgrade() throws {
        try deploy("a_db", ["failover": "west"])
        try deploy("b_web", ["allow.to": "internet"])
        try swarm.exempt("a_db", "b_web")
    }

    @Test(arguments: [(nil, true), ("none", false), ("internet", false), ("peers:443", false), ("peers:80", true)])
    mutating func `failover follows the caller's own list and its stack's`(list: String?, isCovered: Bool) throws {
        try deploy("a_db", ["failover": "west"])
        let warnings = try deploy("b_web", list.map { ["allow.to": $0] } ?? [:])
        try deploy("c_web", [:])
        try swarm.setPolicy("c") { $0.allowTo = list ?? "any" }
        #expect(try [failsOver("b_web"), failsOver("c_web")] == [isCovered, isCovered])
        #expect(warnings.contains("does not cover b_web") == (list == "none" || list == "internet"))
    }

    @Test mutating func `a stored failover keeps its callers until the confirmation`() throws {
        try deployBeforeUpgrade()
        try deploy("b_new", ["allow.to": "internet"])
        swarm.expectPending("service b_web no longer reaches a peer through the failover of a_db")
        #expect(try failsOver("b_web") && !failsOver("b_new"))
        let seen = ["a", "b"].map { Exemptions(swarm.store, for: Principal(.daemon, role: .deployer, stacks: [$0])) }
        #expect(seen.map { $0.changes().map { $0.text.hasSuffix("of another service") } } == [[], [true]])
        try swarm.confirmLevel()
        #expect(try !failsOver("b_web"))
    }

    @Test mutating func `the level rises by itself once the callers' lists have the peers`() throws {
        try deployBeforeUpgrade()
        try swarm.update("b_web") { $0.set("allow.to", "internet,peers") }
        swarm.migrate()
        #expect(try swarm.store.featureLevel == .newest && failsOver("b_web"))
        #expect(try swarm.service("a_db").imposedRules?.checksCallers == true)
    }

    @Test(arguments: [false, true]) mutating func `a new list applies to a deployed failover`(isPolicy: Bool) throws {
        try deployBeforeUpgrade()
        if isPolicy {
            try swarm.setPolicy("b") { $0.allowTo = "internet" }
        } else {
            try swarm.update("b_web") { $0.set("allow.to", "none") }
        }
        #expect(try !failsOver("b_web"))
    }

    @Test mutating func `a caller on internal networks fails over, but takes no share`() throws {
        try deploy("a_db", ["failover": "west"], on: "inner")
        try deploy("a_web", [:], on: "inner")
        #expect(try failsOver("a_web") && !egress("a_web").allowsShare(port: 80))
    }
}
