import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// Admission through the real routes and the leader's request handler.
@Suite struct PolicyRouteTests {
    private let api = TestAPI()

    private static func service(mount: String? = nil, network: String? = nil, image: String = "busybox") -> String {
        let mounts = mount.map { #"{"Type":"bind","Source":"\#($0)","Target":"/host"}"# } ?? ""
        let networks = network.map { #"{"Target":"\#($0)"}"# } ?? ""
        return """
            {"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},"TaskTemplate":\
            {"ContainerSpec":{"Image":"\(image)","Mounts":[\(mounts)]},"Networks":[\(networks)]}}
            """
    }

    private func update(_ body: String, query: String = "") async throws -> (status: UInt, body: String) {
        let version = try #require(api.node.snapshot().services.named("shop_web")).version.index
        return await api.call(.POST, "/services/shop_web/update?version=\(version)\(query)", body)
    }

    @Test func `setting a policy reports the services that violate it`() async {
        #expect(await api.call(.POST, "/services/create", Self.service(mount: "/etc")).status == 201)
        let answer = await api.call(.POST, "/swarmd/policies/shop", #"{"Level":"baseline"}"#)
        #expect(answer.status == 200 && answer.body.contains("service shop_web [host-path]"))
        #expect(await api.call(.DELETE, "/services/shop_web").status == 200)
        #expect(await api.call(.POST, "/services/create", Self.service(mount: "/etc")).status == 403)
        #expect(await api.call(.DELETE, "/swarmd/policies/shop").status == 200)
        #expect(await api.call(.DELETE, "/swarmd/policies/shop").status == 404)
        #expect(await api.call(.POST, "/services/create", Self.service(mount: "/etc")).status == 201)
    }

    @Test(arguments: [
        "", "{}", "[]", #"{"Level":"#, #"{"Level":"basline"}"#, #"{"Levl":"baseline","Mode":"warn"}"#,
        #"{"Level":"baseline","Mode":"audit"}"#, #"{"MemoryBytes":-1}"#, #"{"Allowed":["all"]}"#, #"{"NanoCPUs":"1"}"#,
    ])
    func `a malformed policy is refused and the old one stays`(body: String) async {
        await api.call(.POST, "/swarmd/policies/shop", #"{"Level":"restricted"}"#)
        let before = await api.call(.GET, "/swarmd/policies/shop").body
        #expect(before.contains("restricted"))
        #expect(await api.call(.POST, "/swarmd/policies/shop", body).status == 400)
        #expect(await api.call(.GET, "/swarmd/policies/shop").body == before)
    }

    @Test func `a CPU quota is stored`() async {
        #expect(await api.call(.POST, "/swarmd/policies/shop", #"{"NanoCPUs":8000000000}"#).status == 200)
        #expect(await api.call(.GET, "/swarmd/policies/shop").body.contains(#""NanoCPUs":8000000000"#))
    }

    @Test func `a change that is based on an older policy is refused`() async {
        #expect(await api.call(.POST, "/swarmd/policies/shop?version=0", #"{"Level":"restricted"}"#).status == 200)
        #expect(await api.call(.POST, "/swarmd/policies/shop?version=0", #"{"Level":"privileged"}"#).status == 409)
    }

    @Test func `updates and both kinds of rollback are checked`() async throws {
        await api.call(.POST, "/services/create", Self.service(mount: "/etc"))
        await api.call(.POST, "/swarmd/policies/shop", #"{"Level":"baseline"}"#)
        #expect(try await update(Self.service(mount: "/etc", image: "new")).status == 403)
        #expect(try await update(Self.service()).status == 200)
        let previous = try await update(Self.service(), query: "&rollback=previous")
        let numbered = await api.call(.POST, "/swarmd/services/shop_web/rollback?to=1")
        for answer in [previous, numbered] { #expect(answer.status == 403 && answer.body.contains("[host-path]")) }
    }

    @Test func `warnings reach the client from creations, updates, rollbacks and networks`() async throws {
        await api.call(.POST, "/swarmd/policies/shop", #"{"Level":"baseline","Mode":"warn"}"#)
        let network = """
            {"Name":"shop_a","Driver":"overlay","Labels":{"com.docker.stack.namespace":"shop"},\
            "IPAM":{"Config":[{"Subnet":"10.0.0.0/8"}]}}
            """
        let answers = [
            await api.call(.POST, "/services/create", Self.service(mount: "/etc")),
            try await update(Self.service(mount: "/var")),
            await api.call(.POST, "/swarmd/services/shop_web/rollback?to=1"),
            await api.call(.POST, "/networks/create", network),
        ]
        for answer in answers { #expect(answer.status < 300 && answer.body.contains("admission warning"), "\(answer)") }
    }

    @Test(arguments: ["host", PredefinedNetwork.identifier(of: "host"), "686f7374686f"])
    func `the host network is refused by name and by ID, and the review agrees`(target: String) async {
        let limited = TestAPI(role: .deployer, stacks: ["shop"])
        let created = await limited.call(.POST, "/services/create", Self.service(network: target))
        #expect(created.status == 403 && created.body.contains("[host-network]"))
        let review = #"{"Services":[\#(Self.service(network: target))]}"#
        #expect(await limited.call(.POST, "/swarmd/admission/review", review).body.contains("[host-network]"))
        #expect(limited.node.snapshot().services.isEmpty)
        #expect(await !api.call(.POST, "/swarmd/admission/review", review).body.contains("[host-network]"))
        #expect(await api.call(.POST, "/swarmd/admission/review?stack=shop", review).body.contains("[host-network]"))
    }

    @Test func `the leader refuses a limited caller what the routes would`() async throws {
        await api.call(.POST, "/services/create", Self.service())
        let service = try #require(api.node.snapshot().services.named("shop_web"))
        let policy = CustomResourceSpec(kind: "stack-policy", name: "bank", payload: try PackedValue(["Mode": "warn"]))
        let requests: [ControlRequest] = [
            .removeService(id: service.id), .removeNode(id: "n1", force: true), .resource(.create(policy)),
            .attachment(nodeID: "n1", .detach(attachment: "a")), .createSecret(SecretSpec(name: "a", data: "YQ==")),
        ]
        for request in requests {
            #expect(throws: SwarmError(.permissionDenied, "")) {
                try api.node.submit(request, as: Principal(.daemon, role: .admin, stacks: ["bank"]))
            }
        }
    }
}
