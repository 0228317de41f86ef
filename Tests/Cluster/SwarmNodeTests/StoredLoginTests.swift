import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct StoredLoginTests {
    private var node = NodeHarness()

    init() { node.start() }

    private func login(server: String) -> String {
        Base64.string(Array(#"{"username":"u","password":"p","ServerAddress":"\#(server)"}"#.utf8))
    }

    private mutating func update(to image: String, login: String? = nil, rollsBack: Bool = false) throws {
        let service = try #require(node.store.services.named("app"))
        var (spec, options) = (service.spec, ServiceUpdateOptions())
        spec.taskTemplate.containerSpec?.image = image
        (options.registryAuth, options.rollback) = (login, rollsBack)
        try node.demand(.updateService(id: service.id, version: service.version.index, spec, options))
        node.advance(.seconds(20))
    }

    @Test(arguments: ["", "a.example", "https://A.example:443/v2/"])
    mutating func `only tasks of the login's registry get it`(server: String) throws {
        try node.demand(.createService(NodeHarness.spec("app", image: "b.example/app"), registryAuth: nil))
        try update(to: "a.example/app", login: login(server: server))
        try update(to: "a.example/app", rollsBack: true)
        try update(to: "a.example:5000/app")
        try update(to: "a.example/other")
        let tasks = node.tasks(try #require(node.store.services.named("app")).id)
        #expect(tasks.count == 5)
        let images = tasks.filter { $0.registryAuth != nil }.compactMap(\.spec.containerSpec?.image)
        #expect(images.sorted() == ["a.example/app", "a.example/other"])
    }

    @Test func `a stored login without a server belongs to the image that it has`() throws {
        let service = Service(
            id: "s", spec: NodeHarness.spec("app", image: "team/app"), registryAuth: login(server: ""))
        var swarm = PlacementSwarm(nodes: 0)
        swarm.commit([.create(.service(service))])
        swarm.commit(StoreMigration(swarm.store).actions())
        #expect(try swarm.service("app").registryAuth.flatMap(LoginScope.server) == "docker.io")
        #expect(LoginScope.login(login(server: "https://index.docker.io/v1/"), for: service.spec) != nil)
    }
}
