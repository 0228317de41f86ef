import NIOHTTP1
import Store
import SwarmModel
import Testing

@Suite struct OptionRouteTests {
    private func update(_ api: TestAPI, _ body: String, query: String = "") async -> UInt {
        let version = api.node.snapshot().services.named("web")?.version.index ?? 0
        return await api.call(.POST, "/services/web/update?version=\(version)\(query)", body).status
    }

    @Test(arguments: [
        (#""com.swarmd.restart.maxdelay":"1m""#, "the nearest known one is com.swarmd.restart.max-delay"),
        (#""com.swarmd.container.shm-size":"big""#, "for label com.swarmd.container.shm-size: must be a size"),
    ])
    func `a bad label gets status 400 and changes nothing`(labels: String, message: String) async {
        let api = TestAPI()
        let (status, body) = await api.call(.POST, "/services/create", TestAPI.service(labels: labels))
        #expect(status == 400 && body.contains(message))
        #expect(await api.call(.POST, "/services/create", TestAPI.service()).status == 201)
        #expect(await update(api, TestAPI.service(labels: labels)) == 400)
        #expect(api.node.snapshot().services.sorted.map(\.spec.labels) == [[:]])
    }

    @Test(arguments: [("none", true), ("", true), ("None", false), ("foo", false)])
    func `an update that asks for no rollback applies its spec`(value: String, isAccepted: Bool) async {
        let api: TestAPI = TestAPI()
        #expect(await api.call(.POST, "/services/create", TestAPI.service()).status == 201)
        let body: String = TestAPI.service(labels: #""tier":"front""#)
        let status: UInt = await update(api, body, query: "&registryAuthFrom=spec&rollback=\(value)")
        let tier: String? = api.node.snapshot().services.named("web")?.spec.labels?["tier"]
        let expected: (status: UInt, tier: String?) = isAccepted ? (200, "front") : (500, nil)
        #expect(status == expected.status)
        #expect(tier == expected.tier)
    }

    @Test func `a stored service with unknown and invalid labels can be scaled, updated and rolled back`() async {
        let stored = ["com.swarmd.mine": "1", "com.swarmd.container.shm-size": "big"]
        let labels = stored.map { "\"\($0)\":\"\($1)\"" }.joined(separator: ",")
        let api = TestAPI(objects: [.service(Service(id: "s1", spec: ServiceSpec(name: "web", labels: stored)))])
        #expect(await update(api, TestAPI.service(labels: labels, replicas: 3)) == 200)
        #expect(await update(api, TestAPI.service(labels: labels + #","com.swarmd.other":"1""#)) == 400)
        #expect(await update(api, TestAPI.service()) == 200)
        #expect(await update(api, TestAPI.service(), query: "&rollback=previous") == 200)
        #expect(api.node.snapshot().services["s1"]?.spec.labels == stored)
        // Old clients roll back by sending the previous spec.
        #expect(await update(api, TestAPI.service()) == 200)
        #expect(await update(api, TestAPI.service(labels: labels)) == 200)
    }
}
