import Dispatching
import Jobs
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct JobAlertTests {
    private var swarm = JobSwarm()

    init() throws { try swarm.create("j", ["alerts": "true"]) }

    /// The times are in seconds. With an end, the alert is resolved.
    private func alert(_ name: String, from start: Int = 0, to end: Int? = nil) -> JSONValue {
        let origin = Timestamp(nanoseconds: 1_700_000_000_000_000_000)
        let last: Timestamp = end.map { origin + .seconds($0) } ?? .zero
        return [
            "status": end == nil ? "firing" : "resolved", "labels": ["alertname": .string(name), "team": "a"],
            "startsAt": .string((origin + .seconds(start)).description), "endsAt": .string(last.description),
        ]
    }

    /// Returns the new runs' numbers, and "full" if alerts were left over.
    @discardableResult
    private mutating func send(_ alerts: [JSONValue], to name: String = "j") throws -> [String] {
        var command = JobCommand(.alert, serviceIDs: [try swarm.job(name).service.id])
        let body: JSONValue = ["alerts": .array(alerts)]
        command.alerts = try Alert.list(inNotification: Array(body.compact.utf8))
        guard case .created(let list, let warnings) = try swarm.submit(LeaderCommand.job(command).request()) else {
            return ["no list"]
        }
        return list.split(separator: ",").map(String.init) + warnings.map { _ in "full" }
    }

    /// As the job's only live container sees it.
    private func variable(_ name: String, of job: String = "j") throws -> String? {
        let task = try #require(swarm.live(job).first)
        let spec = try TaskTemplate(task, hostname: "host").expand(#require(task.spec.containerSpec))
        return spec.env?.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    @Test mutating func `a firing runs once, however it is repeated`() throws {
        #expect(swarm.tasks("j").isEmpty)
        #expect(try send([alert("a"), alert("a")]) == ["1"])
        var reworded: JSONValue = alert("a")
        reworded["labels"] = ["team": "a", "alertname": "a"]
        reworded["annotations"] = ["value": "7"]
        let version = try swarm.job("j").service.version
        #expect(try send([reworded, alert("a", from: 15), alert("a", from: -15)]) == [])
        #expect(try swarm.job("j").service.version == version)
        try swarm.update("j") { $0.taskTemplate.containerSpec?.image = "other" }
        #expect(try send([alert("b"), alert("a")]) == ["2"])
    }

    @Test mutating func `a new firing runs again, and late reports of the old one do not`() throws {
        try send([alert("a")])
        #expect(try send([alert("a", to: 5), alert("unknown", to: 5)]) == [])
        #expect(try send([alert("a", from: 6)]) == ["2"])
        #expect(try send([alert("a"), alert("a", to: 5), alert("a", from: 2), alert("a", from: 9)]) == [])
        // The second firing's resolution never arrives.
        #expect(try send([alert("a", from: 600)]) == ["3"])
    }

    @Test mutating func `alerts wait in order, and reach descendants and retries`() throws {
        try swarm.create("child", ["after": "j"])
        let names: [String] = ["a", "b", "c", "d"]
        for name in names { try send([alert(name)]) }
        swarm.report("j", .failed)
        try swarm.command(.retry, "j")
        for job in ["j", "child"] {
            for name in ["b", "c", "d", "a"] {
                #expect(try variable("SWARMD_ALERT_LABEL_alertname", of: job) == name)
                swarm.report(job, .complete)
            }
            #expect(swarm.live(job).isEmpty)
        }
    }

    @Test mutating func `a child that is triggered at the same moment still runs for the alert`() throws {
        try swarm.create("child", ["after": "j"])
        try send([alert("a")])
        try swarm.command(.trigger, "child")
        for job in ["child", "j"] { swarm.report(job, .complete) }
        #expect(try variable("SWARMD_ALERT_LABEL_alertname", of: "child") == "a")
    }

    @Test mutating func `a full queue takes the rest of a notification when it is repeated`() throws {
        let alerts: [JSONValue] = (1...102).map { alert("a\($0)") }
        #expect(try send(alerts).suffix(2) == ["100", "full"])
        #expect(try send(alerts) == ["101", "full"])
        swarm.report("j", .complete)
        #expect(try send(alerts) == ["102"])
    }

    @Test mutating func `a repeated firing stays known while older ones are dropped`() throws {
        try swarm.update("j") { $0.labels?["com.swarmd.cron.suspend"] = "true" }
        try send([alert("lasting"), alert("old")])
        for batch in 0..<10 {
            #expect(try send([alert("lasting")]) == [])
            try send((0..<100).map { alert("a\(batch)-\($0)") })
        }
        #expect(try send([alert("lasting")]) == [])
        #expect(try send([alert("old")]) == ["1003"])
        #expect(try swarm.job("j").log.total(.skipped) == 1003 && swarm.tasks("j").isEmpty)
    }

    @Test(arguments: ["{{.Node.ID}}", "{{{ x", " {{- 1 -}} ", "$(id) \"`\n\\", "{{\u{301}", "\u{600}{{1}}", "{a}"])
    mutating func `an alert's text reaches the container unchanged`(text: String) throws {
        try send([alert(text)])
        #expect(try variable("SWARMD_ALERT") == alert(text).compact)
        #expect(try variable("SWARMD_ALERT_LABEL_alertname") == text)
    }

    @Test mutating func `odd labels and long annotations do not prevent the run`() throws {
        var odd: JSONValue = alert("a")
        odd["labels"] = ["a=b": "c", "zero": "\0", "mark": "\u{301}"]
        odd["annotations"] = ["text": .string(String(repeating: "x", count: 5000))]
        try send([odd])
        odd["annotations"] = nil
        odd["truncated"] = true
        #expect(try variable("SWARMD_ALERT") == odd.compact)
        #expect(swarm.live("j").first?.spec.containerSpec?.env?.contains { $0.contains("_LABEL_") } == false)
    }

    @Test mutating func `a bad notification queues nothing`() throws {
        let changes: [(String, JSONValue)] = [
            ("status", "pending"), ("labels", [:]), ("labels", ["a": 1]), ("startsAt", "today"),
            ("labels", ["a": .string(String(repeating: "x", count: 5000))]),
        ]
        for (key, value) in changes {
            var bad: JSONValue = alert("b")
            bad[key] = value
            let error = #expect(throws: SwarmError.self) { try send([alert("a"), bad]) }
            #expect(error?.message.contains("alert 2") == true && error?.message.contains(key) == true)
        }
        #expect(throws: SwarmError.self) { try send(Array(repeating: alert("a"), count: 501)) }
        #expect(try swarm.states("j").isEmpty)
        #expect(throws: SwarmError.self) { try swarm.create("k", ["alerts": "true", "overlap": "replace"]) }
    }

    @Test mutating func `an alerter reaches only its stacks' jobs that accept alerts`() throws {
        try swarm.create("open", ["alerts": "true"], stack: "s")
        try swarm.create("closed", ["schedule": "@daily"], stack: "s")
        swarm.principal = Principal(.daemon, role: .alerter, stacks: ["s"])
        #expect(try send([alert("a")], to: "s_open") == ["1"])
        for name in ["j", "s_closed"] { #expect(throws: SwarmError.self) { try send([alert("a")], to: name) } }
        #expect(throws: SwarmError.self) { try swarm.command(.cancel, "s_open") }
        swarm.principal.role = .viewer
        #expect(throws: SwarmError.self) { try send([alert("b")], to: "s_open") }
    }
}
