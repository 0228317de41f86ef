import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct MetadataGrantTests {
    private struct Token: ResourcePayload {
        static let kind = "token"
        let role: Role
        let stacks: [String]

        func validate() {}
    }

    private var swarm = PlacementSwarm(nodes: 1)

    private func isClosed(_ name: String) -> Bool? { swarm.wanted(name).first?.imposedRules?.closesMetadata }

    @Test mutating func `a grant reaches the running tasks of its stack alone, and ends with the policy`() throws {
        for name in ["a_web", "b_web"] { try swarm.deploy(name) }
        let ids = swarm.holders.map(\.id)
        #expect(isClosed("a_web") == true)
        try swarm.setPolicy("a") { $0.metadata = .allow }
        #expect(isClosed("a_web") == false && isClosed("b_web") == true)
        try swarm.setPolicy("a") { $0.weight = 2 }
        #expect(isClosed("a_web") == true)
        try swarm.setPolicy(StackPolicy.defaultName) { $0.metadata = .allow }
        try swarm.setPolicy("b") { $0.metadata = .deny }
        #expect(isClosed("a_web") == false && isClosed("b_web") == true && swarm.holders.map(\.id) == ids)
    }

    @Test(arguments: [
        ("169.254.169.254:80,internet", false), ("[fd00:ec2::254]:80", false), ("0.0.0.0/0", true),
        ("169.254.0.0/16", true), ("any", true),
    ])
    mutating func `a policy's egress list grants it only by its exact address`(list: String, closed: Bool) throws {
        try swarm.setPolicy("a") { $0.allowTo = list }
        try swarm.deploy("a_web")
        #expect(isClosed("a_web") == closed)
    }

    @Test mutating func `a deployer cannot grant it`() throws {
        swarm.principal.role = .deployer
        try swarm.deploy("a_web", ["allow.to": "169.254.169.254"])
        #expect(isClosed("a_web") == true)
        #expect(swarm.refusal { try $0.setPolicy("a") { $0.metadata = .allow } }.contains("needs an admin"))
    }

    @Test mutating func `services of an earlier release keep it, except in the stacks of limited tokens`() throws {
        for name in ["own_web", "team_web", "seen_web"] { try swarm.deploy(name) }
        try swarm.deploy("listed_web", ["allow.to": "internet"])
        try swarm.exempt("own_web", "team_web", "seen_web", "listed_web")
        for token in [Token(role: .deployer, stacks: ["team", "listed"]), Token(role: .viewer, stacks: ["seen"])] {
            try swarm.submit(.resource(.create(try CustomResourceSpec(name: token.role.rawValue, token))))
        }
        swarm.expectPending("stack team can no longer reach a cloud's metadata service")
        #expect(isClosed("team_web") == nil)
        try swarm.confirmLevel()
        try swarm.update("own_web") { $0.taskTemplate.containerSpec?.image = "v2" }
        try swarm.deploy("own_new")
        #expect(["own_web", "seen_web", "team_web", "own_new"].map(isClosed) == [nil, nil, true, true])
        #expect(MetadataExemptions(swarm.store).services.map(\.spec.name).sorted() == ["own_web", "seen_web"])
        try swarm.setPolicy("own") { $0.metadata = .deny }
        try swarm.setPolicy("own") { $0.weight = 2 }
        #expect(isClosed("own_web") == true)
    }

    @Test(arguments: [
        ("http://169.254.169.254/latest", true), ("http://a:b@[fd00:ec2:0::254]:80/x", true),
        ("http://Metadata.google.internal?x", true), ("http://169.254.169.254@example.com/", false),
        ("http://127.0.0.1:8000/file", false),
    ])
    func `a URL is recognized by its host`(url: String, isMetadata: Bool) {
        #expect(MetadataService.isHost(ofURL: url) == isMetadata)
    }
}
