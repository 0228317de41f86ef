import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

@Suite struct PublicFieldTests {
    private static let marker = "internal-value"

    private let api: TestAPI = {
        let tokens = JoinTokens(worker: "worker-token", manager: "manager-token")
        var cluster = Cluster(id: "c1", joinTokens: tokens, rootKey: marker)
        (cluster.unlockKey, cluster.rootCertificates, cluster.gossipKeys) = (marker, marker, [marker])
        cluster.rootRotation = RootRotation(certificate: marker, crossSigned: marker, key: marker)
        cluster.removedNodes = [marker: .zero]
        var service = Service(id: "s1", spec: ServiceSpec(name: "web"), registryAuth: marker)
        service.previousRegistryAuth = marker
        let task = SwarmTask(id: "t1", serviceID: "s1", serviceLabels: [marker: marker], registryAuth: marker)
        let secret = Secret(id: "x1", spec: SecretSpec(name: "key", data: marker))
        return TestAPI(cluster: cluster, objects: [.service(service), .task(task), .secret(secret)])
    }()

    @Test(arguments: [
        ("/swarm", "c1"), ("/info", "c1"), ("/services", "s1"), ("/services/web", "s1"), ("/tasks", "t1"),
        ("/tasks/t1", "t1"), ("/secrets", "x1"), ("/secrets/key", "x1"), ("/nodes", "n1"), ("/nodes/n1", "n1"),
    ])
    func `no route returns an internal field`(uri: String, id: String) async {
        let body = await api.call(.GET, uri).body
        #expect(body.contains("\"ID\":\"\(id)\""))
        #expect(!body.contains(Self.marker) && !body.contains("FeatureLevel"))
        #expect(body.contains("manager-token") == (uri == "/swarm"))
    }

    @Test func `a member that is not declared is left out, whatever its type`() throws {
        var task = SwarmTask(id: "t1", endpoint: Endpoint(), startAfter: .zero)
        (task.restartBackoff, task.isAbandoned, task.serviceName) = (5, true, "web")
        #expect(try OrderedJSON.encode([task]) == OrderedJSON.encode([SwarmTask(id: "t1")]))
    }

    @Test func `a stored object without a declaration cannot be encoded`() {
        #expect(throws: SwarmError.self) { try OrderedJSON.encode([Network(id: "n")]) }
        #expect(JSONValue.value(Network(id: "n")) == .null)
    }
}
