import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct BaselineRouteTests {
    private let api = TestAPI()
    private static let stack = #""com.docker.stack.namespace":"shop""#

    private func state() async -> String { await api.call(.GET, "/swarmd/stacks/shop/terraform-state").body }

    private func storeRevision(_ number: Int) async {
        let body = """
            {"Name":"shop.revision-\(number)","Data":"e30=",\
            "Labels":{\(Self.stack),"com.swarmd.stack.revision":"\(number)"}}
            """
        #expect(await api.call(.POST, "/configs/create", body).status == 201)
    }

    private func deploy(labels: String = stack) async {
        await storeRevision(9)
        #expect(await api.call(.POST, "/services/create", TestAPI.service(labels: labels)).status == 201)
        #expect(await api.call(.POST, "/swarmd/stacks/shop/baseline?mark=first").status == 204)
        #expect(await state().contains(#""value":"first""#))
    }

    private func scale(labels: String = stack) async throws {
        let version = try #require(api.node.snapshot().services.named("web")).version.index
        let body = TestAPI.service(labels: labels, replicas: 3)
        #expect(await api.call(.POST, "/services/web/update?version=\(version)", body).status == 200)
    }

    @Test func `a changed service gives a new mark each time, until the next baseline`() async throws {
        await deploy()
        try await scale()
        let (one, two) = (await state(), await state())
        #expect(one != two && !one.contains("first") && one.contains(#""value":true"#))
        #expect(await api.call(.POST, "/swarmd/stacks/shop/baseline?mark=second").status == 204)
        #expect(await state().contains(#""value":"second""#))
    }

    @Test func `a removed service is drift`() async {
        await deploy()
        await api.call(.DELETE, "/services/web")
        #expect(await !state().contains("first"))
    }

    @Test func `another client's deployment is drift`() async {
        await deploy()
        await storeRevision(10)
        #expect(await !state().contains("first"))
    }

    @Test func `the autoscaler's count and objects outside the stack are no drift`() async throws {
        let labels = Self.stack + #","com.swarmd.autoscale.max":"5","com.swarmd.autoscale.connections":"10""#
        await deploy(labels: labels)
        try await scale(labels: labels)
        #expect(await api.call(.POST, "/configs/create", #"{"Name":"other","Data":"e30="}"#).status == 201)
        #expect(await state().contains(#""value":"first""#))
    }

    @Test(arguments: ["", "a/b", String(repeating: "a", count: 65)])
    func `a bad mark is refused and the baseline stays`(mark: String) async {
        await deploy()
        #expect(await api.call(.POST, "/swarmd/stacks/shop/baseline?mark=\(mark)").status == 400)
        #expect(await state().contains(#""value":"first""#))
    }

    @Test func `a stack without a revision has no baseline`() async {
        let answer = await api.call(.POST, "/swarmd/stacks/shop/baseline?mark=first")
        #expect(answer.status == 404 && answer.body.contains("swarmctl stack deploy"))
    }
}
