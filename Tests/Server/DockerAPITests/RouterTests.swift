import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmModel
import Telemetry
import Testing

@Suite struct RouterTests {
    @Test(arguments: [
        ("/v1.41/services", 200), ("/services", 200), ("http://host/v1.24/services?filters=%7B%7D", 200),
        ("/v1.23/services", 400), ("/v9.0/services", 400), ("/services/absent", 404), ("/nowhere", 404), ("/", 404),
        ("/services?filters=%7B", 400),
    ])
    func `paths and versions are matched`(uri: String, status: UInt) async {
        #expect(await TestAPI().call(.GET, uri).status == status)
    }

    @Test(arguments: [("/images/a/b%3Ac/json", "a/b:c"), ("/images/json/json", "json")])
    func `a capture may span segments`(uri: String, name: String) async {
        var router = Router(versions: APIVersion(1, 24)...APIVersion(1, 50))
        router.on(.GET, "/images/{name...}/json", access: .viewer) {
            Response(.ok, headers: ["Name": $0.capture("name")])
        }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: uri)
        #expect(await router.respond(to: head, body: RequestBody { nil }, from: .daemon).headers["Name"] == [name])
    }

    @Test func `errors of the control plane become Docker's statuses`() async {
        let api = TestAPI()
        #expect(await api.call(.POST, "/services/create", TestAPI.service()).status == 201)
        #expect(await api.call(.POST, "/services/create", TestAPI.service()).status == 409)
        #expect(await api.call(.POST, "/services/create", "{").status == 400)
        #expect(await api.call(.POST, "/services/web/update?version=1", TestAPI.service()).body.contains("sequence"))
    }

    @Test func `requests are counted by pattern and status, without the client's text`() async {
        let api = TestAPI()
        for uri in ["/services/private-a", "/v1.41/services/private-b", "/services", "/private-c"] {
            await api.call(.GET, uri)
        }
        let page = api.metrics.render()
        for line in [
            #"swarmd_api_requests_total{method="GET",route="/services/{id}",status="404"} 2"#,
            #"swarmd_api_requests_total{method="GET",route="/services",status="200"} 1"#,
            #"swarmd_api_requests_total{method="other",route="other",status="404"} 1"#,
            #"swarmd_api_request_duration_seconds_count{method="GET",route="/services/{id}"} 2"#,
        ] {
            #expect(page.contains(line + "\n"))
        }
        #expect(!page.contains("private"))
    }
}
