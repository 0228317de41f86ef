import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

/// What dockerd accepts in a request. The sources are moby's `daemon/server`, `daemon/cluster` and `daemon/internal`.
@Suite struct QueryTests {
    private func list(_ path: String, _ filters: String) async throws -> (status: UInt, count: Int) {
        let escaped: String = filters.utf8.map { "%" + String($0, radix: 16) }.joined()
        let (status, body) = await TwoStacks.api(.admin).call(.GET, "\(path)?filters=\(escaped)")
        let answer = try JSONValue(parsing: Array(body.utf8))
        return (status, (answer["Volumes"] ?? answer).elements.count)
    }

    @Test(
        arguments: [
            ("/services", "null", 2), ("/services", #"{"name":null}"#, 2), ("/services", #"{"name":{}}"#, 2),
            ("/services", #"{"name":{"ours":false}}"#, 1), ("/services", #"{"name":["ours"]}"#, 1),
            ("/nodes", #"{"role":["MANAGER"]}"#, 1), ("/nodes", #"{"role":[""],"membership":[""]}"#, 1),
            ("/nodes", #"{"role":["","worker"]}"#, 0), ("/nodes", #"{"membership":["Pending"]}"#, 0),
            ("/tasks", #"{"desired-state":["Running"]}"#, 2), ("/tasks", #"{"desired-state":[""]}"#, 2),
            ("/tasks", #"{"desired-state":["ready","complete","remove","accepted","shutdown"]}"#, 0),
            ("/networks", #"{"dangling":["false"],"scope":["local"]}"#, 2),
            ("/networks", #"{"dangling":["1"],"scope":["local"]}"#, 0),
            ("/volumes", #"{"dangling":["1","true"]}"#, 2), ("/volumes", #"{"dangling":["False"]}"#, 0),
            ("/images/json", #"{"dangling":["0"]}"#, 2), ("/containers/json", #"{"is-task":["0"]}"#, 0),
            ("/containers/json", #"{"annotation":["a=b"]}"#, 0), ("/containers/json", #"{"expose":["80/"]}"#, 0),
        ] as [(String, String, Int)])
    func `a filter is read as dockerd reads it`(path: String, filters: String, count: Int) async throws {
        let found = try await list(path, filters)
        #expect(found.status == 200)
        #expect(found.count == count)
    }

    @Test(arguments: ["/networks", "/volumes", "/images/json"], [#"["maybe"]"#, #"["true","false"]"#, #"[""]"#])
    func `a filter that is neither true nor false is refused`(path: String, values: String) async throws {
        #expect(try await list(path, #"{"dangling":\#(values)}"#).status == 400)
    }

    @Test(
        arguments: [
            ("1", true), ("t", true), ("T", true), ("True", true), ("TRUE", true), ("", false), ("0", false),
            ("f", false), ("F", false), ("False", false), ("FALSE", false), ("off", nil), ("no", nil),
        ] as [(String, Bool?)])
    func `the swarm's booleans are those of Go`(text: String, truth: Bool?) async {
        let api: TestAPI = TwoStacks.api(.admin)
        let routes: [(path: String, member: String)] = [
            ("/services?status", "ServiceStatus"), ("/services/ours_service?insertDefaults", "StopGracePeriod"),
            ("/networks/ours_network?verbose", "LocalLBIndex"),
        ]
        for (path, member) in routes {
            let (status, body) = await api.call(.GET, "\(path)=\(text)")
            #expect(status == (truth == nil ? 400 : 200))
            #expect(body.contains(member) == (truth == true))
        }
    }

    @Test(arguments: ["rotateWorkerToken", "rotateManagerToken", "rotateManagerUnlockKey"])
    func `an unknown word rotates nothing`(name: String) async {
        #expect(await TestAPI().call(.POST, "/swarm/update?version=1&\(name)=off", "{}").status == 400)
    }

    @Test(arguments: [("1", true), ("yes", true), ("f", true), ("", false), ("None", false), ("%20no%20", false)])
    func `other booleans are true unless they say no`(text: String, truth: Bool) async {
        let body: String = await TwoStacks.api(.admin).call(.GET, "/containers/json?size=\(text)").body
        #expect(body.contains("SizeRw") == truth)
    }

    @Test(
        arguments: [
            ("/containers/ours_container/logs?stdout=1&tail=-1", 404), ("/system/df?type=images", 400),
            ("/services/ours_service/logs?stdout=1&tail=-1", 500), ("/system/df?type=image&type=volume", 200),
            ("/events?filters=%7B%22action%22:%5B%22start%22%5D%7D", 200),
            ("/events?since=5&until=-62135596800.000000000", 200), ("/events?since=5&until=4", 400),
        ] as [(String, UInt)])
    func `other parameters get dockerd's status`(path: String, status: UInt) async {
        // 404 is the runtime's: it has no logs.
        #expect(await TwoStacks.api(.admin).call(.GET, path).status == status)
    }

    @Test(
        arguments: [
            ("1970-01-02Z", 86_400), ("1970-01-02+01:00", 82_800), ("1970-01-02-01:00", 90_000),
            ("1970-01-02T01", 90_000), ("1970-01-02T01Z", 90_000), ("1970-01-02T01+01:00", 86_400),
            ("1970-01-02T01:30-00:30", 93_600), ("1970-01-02T01:00:05.5", 90_005), ("7.0000000001", 7),
            ("1970-01-02+1", nil), ("1970-01-02T", nil),
        ] as [(String, Int64?)])
    func `a short time may have a zone`(text: String, seconds: Int64?) {
        #expect(ClientTime.parse(text, now: .zero)?.seconds == seconds)
    }

    @Test(
        arguments: [
            ("app", "", "app"), ("app:", "", "app"), ("app", "2", "app:2"), ("app:1", "2", "app:2"),
            ("app:1", "", "app:1"), ("host:5000/app", "2", "host:5000/app:2"),
            ("host:5000/app:1", "sha256:ab", "host:5000/app@sha256:ab"), ("app@sha256:ab", "2", "app:2@sha256:ab"),
            ("app@sha256:ab", "sha256:cd", "app@sha256:cd"),
        ] as [(String, String, String)])
    func `the parameter tag replaces the tag of a name`(name: String, tag: String, reference: String) {
        #expect(TaggedName.pulled(name, tag: tag) == reference)
    }

    @Test func `enumerated words are read in any case, and stored in lower case`() async throws {
        let api = TestAPI()
        let body = """
            {"Name":"web","EndpointSpec":{"Ports":[{"Protocol":"UDP","PublishMode":"Host","TargetPort":53}]},
            "TaskTemplate":{"ContainerSpec":{"Image":"busybox","Mounts":[
            {"Type":"BIND","Source":"/a","Target":"/b","BindOptions":{"Propagation":"RSlave"}}]}}}
            """
        #expect(await api.call(.POST, "/services/create", body).status == 201)
        let spec: ServiceSpec = try #require(api.node.snapshot().services.named("web")?.spec)
        let port: PortConfig? = spec.endpointSpec?.ports?.first
        let mount: Mount? = spec.taskTemplate.containerSpec?.mounts?.first
        let words: [String?] = [port?.proto, port?.publishMode, mount?.type, mount?.bindOptions?.propagation]
        #expect(words == ["udp", "host", "bind", "rslave"])

        let version: UInt64 = api.node.snapshot().nodes["n1"]?.version.index ?? 0
        let node = #"{"Role":"Manager","Availability":"PAUSE"}"#
        #expect(await api.call(.POST, "/nodes/n1/update?version=\(version)", node).status == 200)
        #expect(api.node.snapshot().nodes["n1"]?.spec.availability == "pause")
    }
}
