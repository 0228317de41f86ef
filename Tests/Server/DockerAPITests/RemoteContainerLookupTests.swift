import DockerAPI
import EngineHTTP
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct RemoteContainerLookupTests {
    private static let far = "abcde1" + String(repeating: "0", count: 58)

    private static func task(_ id: String, on node: String, container: String, stack: String) -> StoreObject {
        var task = SwarmTask(id: id, spec: TaskSpec(containerSpec: ContainerSpec()), serviceID: "s", slot: 1)
        (task.serviceName, task.serviceLabels, task.nodeID) = ("web", [StackLabel.namespace: stack], node)
        task.status.containerStatus = ContainerStatus(containerID: container)
        return .task(task)
    }

    /// The node and the path that the request goes to, or "here".
    private func destination(_ method: HTTPMethod = .GET, _ uri: String, stacks: [String]? = nil) async -> String {
        var runtime = EmptyRuntime()
        runtime.storedContainers = [
            ContainerInfo(
                id: "fffff0", name: "own", image: "", imageID: "", labels: [:], state: .running, createdAt: .zero)
        ]
        let objects: [StoreObject] = [
            .node(Node(id: "n2", spec: NodeSpec(role: "worker"), status: NodeStatus(state: "ready"))),
            Self.task("t1", on: "n2", container: Self.far, stack: "shop"),
            Self.task("t2", on: "n2", container: "abcde2", stack: "other"),
            Self.task("t3", on: "n2", container: "fffff1", stack: "other"),
            Self.task("t4", on: "n1", container: "eeeee1", stack: "other"),
        ]
        let api = TestAPI(stacks: stacks, objects: objects, runtime: runtime)
        let lookup = RemoteContainerLookup(api.node)
        var router = api.router
        router.wrap(where: RemoteContainerLookup.isForwarded) { _ in
            { request in
                let found = await lookup.find(request).map { ([$0.nodeID] + $0.segments).joined(separator: " ") }
                return Response(.ok, body: .bytes(ByteBuffer(string: found ?? "here")))
            }
        }
        let head = HTTPRequestHead(version: .http1_1, method: method, uri: uri)
        let response = await router.respond(to: head, body: RequestBody { nil }, from: TestAPI.caller)
        guard response.status == .ok, case .bytes(let bytes) = response.body else { return "here" }
        return String(buffer: bytes)
    }

    @Test(arguments: [far, "abcde1", "web.1.t1", "%2Fweb.1.t1"])
    func `a container is found by its ID, a prefix or its name`(name: String) async {
        #expect(await destination(.GET, "/containers/\(name)/logs") == "n2 containers \(Self.far) logs")
    }

    @Test(arguments: ["abcde", "fffff", "own", "eeeee1", "web.2.t1", "web.1", "nothing"])
    func `an ambiguous, local or unknown name stays on this node`(name: String) async {
        #expect(await destination(.GET, "/containers/\(name)/json") == "here")
    }

    @Test func `an exec is found by the end of its ID`() async {
        let id = String(repeating: "9", count: 48) + Self.far.prefix(16)
        #expect(await destination(.POST, "/exec/\(id)/start") == "n2 exec \(id) start")
        #expect(await destination(.POST, "/exec/\(id)/start", stacks: ["other"]) == "here")
    }

    @Test func `a stack limit hides the other containers, and a short prefix matches none`() async {
        #expect(await destination(.GET, "/containers/abcde2/json", stacks: ["shop"]) == "here")
        #expect(await destination(.GET, "/containers/web.1.t2/json", stacks: ["shop"]) == "here")
        #expect(await destination(.GET, "/containers/abcde/top", stacks: ["shop"]) == "n2 containers \(Self.far) top")
        #expect(await destination(.GET, "/containers/abcd/top", stacks: ["shop"]) == "here")
    }

    @Test func `a container of another node cannot be stopped`() async {
        #expect(await destination(.POST, "/containers/\(Self.far)/stop") == "here")
    }
}
