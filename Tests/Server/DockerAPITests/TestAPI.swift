import DockerAPI
import EngineHTTP
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import Synchronization
import Telemetry

/// The real routes over an ``InMemoryControlPlane``, called without a socket.
struct TestAPI {
    static let caller = Principal.Identity.certificate(name: "ci", address: "192.0.2.7:4000")

    let node: InMemoryControlPlane
    let metrics = PrometheusRegistry()
    let router: Router

    /// The swarm has the manager `n1` and the given objects. Every request has the given role.
    init(
        role: Role = .admin, stacks: [String]? = nil, cluster: Cluster = Cluster(id: "c1"),
        objects: [StoreObject] = [], runtime: EmptyRuntime = EmptyRuntime()
    ) {
        let manager = Node(id: "n1", spec: NodeSpec(role: "manager"), status: NodeStatus(state: "ready"))
        node = InMemoryControlPlane([.cluster(cluster), .node(manager)] + objects, runtime: runtime)
        router = EngineRoutes.router(node, metrics: metrics) { identity, _ in
            Principal(identity, role: role, stacks: stacks)
        }
    }

    /// The body of a streamed response is left unread.
    @discardableResult
    func call(_ method: HTTPMethod, _ uri: String, _ body: String = "") async -> (status: UInt, body: String) {
        let unread = Mutex<ByteBuffer?>(ByteBuffer(string: body))
        let response = await router.respond(
            to: HTTPRequestHead(version: .http1_1, method: method, uri: uri),
            body: RequestBody { unread.withLock { $0.take() } }, from: Self.caller)
        guard case .bytes(let bytes) = response.body else { return (response.status.code, "") }
        return (response.status.code, String(buffer: bytes))
    }

    /// The JSON of a service named `web`. `labels` holds the members of its `Labels`.
    static func service(labels: String = "", replicas: Int = 1) -> String {
        """
        {"Name":"web","Labels":{\(labels)},"TaskTemplate":{"ContainerSpec":{"Image":"busybox"}},\
        "Mode":{"Replicated":{"Replicas":\(replicas)}}}
        """
    }
}
