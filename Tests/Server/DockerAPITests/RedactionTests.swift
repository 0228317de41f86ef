import EngineHTTP
import NIOHTTP1
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import DockerAPI

@Suite struct RedactionTests {
    private func hasPassword(_ body: String) -> Bool {
        body.contains(TwoStacks.password) || body.contains(TwoStacks.passwordInBase64)
    }

    @Test func `no route shows a viewer a private value`() async {
        let api = TwoStacks.api(.viewer)
        for route in api.router.declarations where route.method == .GET {
            for name in route.pattern.contains("{") ? TwoStacks.references(to: "ours") + ["theirs_standalone"] : [""] {
                let path = route.pattern.replacing(/\{[^}]*\}/, with: name)
                #expect(await !hasPassword(api.call(.GET, path).body), "\(path)")
            }
        }
    }

    @Test(arguments: [
        ("/services", "DB_PASSWORD="), ("/services/ours_service", "DB_PASSWORD="), ("/tasks", "DB_PASSWORD="),
        ("/tasks/id-ours-task", "DB_PASSWORD="), ("/swarmd/services/ours_service/history", "DB_PASSWORD="),
        ("/containers/ours_container/json", "FROM_IMAGE="), ("/images/ours_image:1/json", "FROM_IMAGE="),
        ("/volumes", #""o":""#), ("/volumes/ours_volume", #""o":""#), ("/system/df", #""o":""#), ("/info", #""o":""#),
    ])
    func `a viewer sees the name, and a deployer the value`(path: String, name: String) async {
        #expect(await TwoStacks.api(.viewer).call(.GET, path).body.contains(name + "<redacted>"))
        let body = await TwoStacks.api(.deployer).call(.GET, path).body
        #expect(hasPassword(body) && !body.contains("redacted"))
    }

    @Test func `a viewer lists configs without their data, and is refused a stack's revision`() async {
        let api = TwoStacks.api(.viewer)
        let list = await api.call(.GET, #"/configs?filters={"label":["\#(StackLabel.namespace)=ours"]}"#).body
        #expect(list.contains("ours_config") && !hasPassword(list))
        let (status, body) = await api.call(.GET, "/configs/ours_revision")
        #expect(status == 403 && body.contains(#"the right \"environment\" (role deployer)"#))
        #expect(await hasPassword(TwoStacks.api(.deployer).call(.GET, "/configs/ours_revision").body))
    }

    @Test(arguments: [
        "task: non-zero exit (137): hunter2: dockerexec: unhealthy container", "not ready: exit code 1: hunter2",
        "not ready: cmd: exit code 1: hunter2", "hand-over failed: cmd: exit code 1: hunter2",
    ])
    func `a viewer's tasks and updates do not quote a health check or a probe`(error: String) throws {
        let task = SwarmTask(id: "task", status: TaskStatus(message: error, err: error))
        for redacts in [true, false] {
            var (text, writer) = (JSONBytes(), TaskWriter(redacts: redacts))
            try writer.write(task, to: &text)
            #expect(String(decoding: text.bytes, as: UTF8.self).contains("hunter2") != redacts)
        }
        let service = Service(id: "web", updateStatus: UpdateStatus(message: "update paused: \(error)"))
        #expect(
            service.redacted(.forViewers).updateStatus?.message == "update paused: "
                + error.replacing(": hunter2", with: ""))
    }

    @Test func `only the part after the first equals sign is hidden`() {
        let entries = ["A=b=c", "EMPTY=", "UNSET", "MARK=\u{301}x"]
        #expect(Redaction.environment(entries) == ["A=<redacted>", "EMPTY=<redacted>", "UNSET", "MARK=<redacted>"])
    }

    @Test func `a viewer's events lack the command of an exec`() async {
        let events = ["exec_start: mysql -phunter2", "health_status: healthy"].map {
            SwarmEvent(type: "container", action: $0, actorID: "c", attributes: [:], scope: "local", time: .zero)
        }
        let viewer = Principal(TestAPI.caller, role: .viewer)
        let shown = await EventVisibility.events(events, for: viewer, on: TestAPI().node)
        #expect(shown.map(\.action) == ["exec_start", "health_status: healthy"])
    }
}
