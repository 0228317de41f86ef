import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct ShortNameTests {
    private let identity = ["container.identity": "true"]
    private var swarm = PlacementSwarm(nodes: 1)

    private func names(_ service: String) throws -> [String] {
        try IdentityRules(swarm.store).grant(forTask: try swarm.task(service).id, on: "n1").dnsNames
    }

    @Test(arguments: [["blog_web", "shop_blog_web"], ["shop_blog_web", "blog_web"]])
    mutating func `no service gets another stack's full name`(order: [String]) throws {
        for name in order {
            #expect(try swarm.deploy(name, identity).contains("lack the name blog_web") == (name != "blog_web"))
            #expect(try names(name) == (name == "blog_web" ? ["blog_web", "web"] : ["shop_blog_web"]))
        }
    }

    @Test mutating func `a sidecar or a later update does not get it either`() throws {
        try swarm.deploy("shop_proxy", identity.merging(["sidecar.of": "blog_web"]) { $1 })
        try swarm.deploy("shop_blog_web")
        try swarm.update("shop_blog_web") { $0.set("container.identity", "true") }
        #expect(try names("shop_proxy") + names("shop_blog_web") == ["shop_blog_web", "shop_blog_web"])
    }

    @Test mutating func `asking for such a name warns that it has no effect`() throws {
        try swarm.deploy("shop_blog_web", identity)
        #expect(try swarm.update("shop_blog_web") { $0.set("identity.short-name", "true") }.contains("has no effect"))
        #expect(try names("shop_blog_web") == ["shop_blog_web"])
    }

    @Test mutating func `a service outside stacks keeps its name, and takes none away`() throws {
        try swarm.create("vault", 1)
        for name in ["shop_vault", "shop_db"] { try swarm.deploy(name, identity) }
        #expect(try swarm.create("db", 1).contains("has certificates for the name db"))
        #expect(try names("shop_vault") + names("shop_db") == ["shop_vault", "db", "shop_db"])
    }

    @Test mutating func `a name that a later service has stays until its service switches`() throws {
        swarm.migrate()
        try swarm.deploy("shop_db", identity)
        try swarm.create("db", 1)
        swarm.migrate()
        #expect(try swarm.update("shop_db") { _ in }.contains("identity.short-name=false"))
        #expect(try names("shop_db") == ["db", "shop_db"])
        #expect(try !swarm.update("shop_db") { $0.set("identity.short-name", "false") }.contains("certificates"))
        #expect(try names("shop_db") == ["shop_db"])
    }

    @Test mutating func `a stored name with an underscore goes with the confirmation`() throws {
        try swarm.deploy("shop_blog_web", identity)
        try swarm.exempt("shop_blog_web")
        swarm.expectPending("service shop_blog_web loses the name blog_web")
        #expect(try names("shop_blog_web") == ["blog_web", "shop_blog_web"])
        try swarm.confirmLevel()
        #expect(try names("shop_blog_web") == ["shop_blog_web"])
    }
}
