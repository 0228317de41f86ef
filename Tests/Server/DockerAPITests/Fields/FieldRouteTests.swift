import APITypes
import EngineHTTP
import Foundation
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import Synchronization
import Testing

@testable import DockerAPI

@Suite struct FieldRouteTests {
    @Test func `each route of the table exists`() {
        let names = TestAPI().router.declarations.map { $0.method.rawValue + " " + $0.pattern }
        #expect(Set(RouteFields.all.keys).subtracting(names) == [])
    }

    @Test func `a service and a network get their warnings in the body, and are created`() async throws {
        let api = TestAPI()
        let service = #"{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox","Privileged":true}}}"#
        let created = await api.call(.POST, "/services/create", service)
        let answer = try JSONValue(parsing: Array(created.body.utf8))
        #expect(created.status == 201 && answer["ID"]?.text == api.node.snapshot().services.named("web")?.id)
        let warning = answer["Warnings"]?.elements.first?.text ?? ""
        #expect(warning.hasPrefix("TaskTemplate.ContainerSpec.Privileged has no effect"))
        let network = await api.call(.POST, "/networks/create", #"{"Name":"n","Driver":"overlay","Options":{"a":""}}"#)
        #expect(network.status == 201 && network.body.contains(#""Warning":"Options.a has no effect"#))
    }

    @Test func `a response without room for warnings has them in a header, and a change logs them`() async {
        let logged = Mutex<[String]>([])
        let router = EngineRoutes.router(TestAPI().node, log: { route, _ in logged.withLock { $0.append(route) } })
        func warning(_ method: HTTPMethod, _ uri: String, _ body: String = "") async -> String? {
            let unread = Mutex<ByteBuffer?>(ByteBuffer(string: body))
            let response = await router.respond(
                to: HTTPRequestHead(version: .http1_1, method: method, uri: uri),
                body: RequestBody { unread.withLock { $0.take() } }, from: TestAPI.caller)
            return response.headers.first(name: "X-Swarmd-Warning")
        }
        #expect(await warning(.GET, "/images/json?all=1&only_ids=0&shared-size=False") == nil)
        #expect(await warning(.GET, "/images/json?shared-size=1")?.hasPrefix("the parameter shared-size has") == true)
        #expect(await warning(.POST, "/configs/create", #"{"Name":"a","Data":"eA=="}"#) == nil)
        #expect(await warning(.POST, "/configs/create", #"{"Name":"b","Data":"eA==","Driver":{"Name":"x"}}"#) != nil)
        #expect(logged.withLock { $0 } == ["POST /configs/create"])
    }

    @Test(arguments: [
        ("POST", "/volumes/create", #"{"Name":"v","ClusterVolumeSpec":{"Group":"g"}}"#),
        ("POST", "/containers/create", #"{"Image":"a","HostConfig":{"Isolation":"hyperv"}}"#),
        ("POST", "/containers/a/update", #"{"CpuRealtimePeriod":1000}"#),
        ("POST", "/containers/a/start?checkpoint=c", ""),
        ("POST", "/images/create?fromSrc=a.tar", ""),
        ("DELETE", "/images/a?platforms=%7B%22os%22:%22linux%22,%22architecture%22:%22s390x%22%7D", ""),
    ])
    func `a refusal comes before the handler acts`(method: String, uri: String, body: String) async {
        let response = await TestAPI().call(HTTPMethod(rawValue: method), uri, body)
        #expect(response.status == 400 && response.body.contains("is not supported"))
    }

    @Test func `a disabled network and limits on disks reach the container's request`() throws {
        let text = """
            {"Image":"a","NetworkDisabled":true,"HostConfig":{"NetworkMode":"host",
            "BlkioDeviceWriteBps":[{"Path":"/dev/sda","Rate":1024},{"Path":"/dev/sdb","Rate":0}]}}
            """
        let image = ImageInfo(
            id: "sha256:a", repoTags: [], repoDigests: [], created: .zero, sizeBytes: 1, architecture: "amd64",
            os: "linux", layers: [], configuration: ImageConfiguration())
        let creation = ContainerCreation(
            body: try JSONDecoder().decode(ContainerBody.self, from: Data(text.utf8)), id: "c1", name: "c1",
            image: image, hostname: "node", namespaceDirectory: "/ns")
        let request = try creation.request()
        #expect(request.network == .namespace(path: "/ns/c1") && request.standalone?.endpoints.isEmpty == true)
        #expect(request.host.diskLimits == [DiskLimit(.writtenBytes, path: "/dev/sda", rate: 1024)])
    }
}
