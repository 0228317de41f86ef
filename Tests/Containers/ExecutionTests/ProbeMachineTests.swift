import SwarmCore
import SwarmModel
import Testing

@testable import Execution

@Suite struct ProbeMachineTests {
    private var machine = ProbeMachine()
    private var now = Instant.zero
    /// The checks that were started and not answered, with their containers.
    private var running: [UInt64: (check: ProbeCheck, container: String)] = [:]
    private var cancelled: [UInt64] = []
    /// `ID ready`, or `ID` and the reason.
    private var reports: [String] = []
    private var startedChecks: Int = 0

    private mutating func send(_ event: ProbeMachine.Event) {
        for effect in machine.receive(event, at: now) {
            switch effect {
            case .run(let run, let check, let location, _):
                guard case .container(let id, _, _) = location else { continue }
                running[run] = (check, id)
                startedChecks += 1
            case .cancel(let run): cancelled.append(run)
            case .report(let id, _, let isReady, let reason):
                reports.append("\(id) \(isReady ? "ready" : "")\(reason)")
            }
        }
    }

    private mutating func set(
        _ id: String = "a", _ readiness: Readiness, _ options: [String: String] = ["tcp": "80"], service: String = "s",
        stack: String? = nil, for purpose: ProbePurpose = .readiness
    ) throws {
        let prefix = purpose == .readiness ? "com.swarmd.ready." : "com.swarmd.primary."
        let labels = Dictionary(uniqueKeysWithValues: options.map { (prefix + $0.key, $0.value) })
        let target = ProbeTarget(
            name: id, serviceID: service, stack: stack, location: .container(id: id, namespace: nil, addresses: []),
            settings: try #require(ProbeSettings(ServiceOptions(labels: labels), for: purpose)))
        send(.changed(.set(id: id, target, readiness)))
    }

    /// Answers the checks that are running now.
    private mutating func answer(_ outcome: ProbeOutcome) {
        for run in running.keys.sorted() {
            running[run] = nil
            send(.finished(run: run, outcome))
        }
    }

    /// Returns the time until the next deadline.
    @discardableResult
    private mutating func wake() throws -> Duration {
        let (before, deadline) = (now, try #require(machine.deadline))
        now = deadline
        send(.deadlineReached)
        return now - before
    }

    private mutating func probe(_ outcomes: ProbeOutcome...) throws {
        for outcome in outcomes {
            if running.isEmpty { try wake() }
            answer(outcome)
        }
    }

    @Test mutating func `a primary that says no loses its claim at once, and a slow one does not`() throws {
        try set("a", .ready, ["cmd": "role"], for: .primary)
        try probe(.timedOut(after: .seconds(2)), .passed, .inconclusive("stalled"))
        #expect(reports.isEmpty)
        try probe(.failed("exit code 1"))
        #expect(reports == ["a cmd: exit code 1"])
        try probe(.timedOut(after: .seconds(2)), .failed("exit code 1"))
        #expect(reports.dropFirst() == ["a ", "a cmd: exit code 1"])
    }

    @Test mutating func `a primary's warning is reported once, and delays no denial`() throws {
        try set("a", .ready, ["http": "80/primary", "cmd": "role", "interval": "6s"], for: .primary)
        try probe(.warned("!"), .passed, .warned("!"), .passed)
        #expect(reports == ["a ready!"])
        try probe(.passed, .passed, .warned("?"), .passed, .failed("status 503"))
        #expect(reports.dropFirst() == ["a ready", "a ready?", "a http 80: status 503"])
    }

    @Test mutating func `a readiness probe that warns has passed`() throws {
        try set("a", .starting, ["http": "80/ready"])
        try probe(.warned("!"), .passed, .warned("?"))
        #expect(reports == ["a ready"])
    }

    @Test mutating func `a hand-over is repeated, gets time to take effect, and is never cut short`() throws {
        try set("a", .notReady, ["hand-over": "switch"], for: .handOver)
        answer(.failed("412"))
        #expect(try wake() == .seconds(1))
        answer(.passed)
        #expect(try wake() == .seconds(10))
        send(.changed(.remove(id: "a")))
        #expect(cancelled.isEmpty && running.count == 1)
    }

    @Test mutating func `failures in a row take a target out, and one pass brings it back`() throws {
        try set("a", .ready, ["tcp": "80", "failures": "3"])
        try probe(.failed("x"), .failed("x"), .passed, .failed("x"), .failed("x"))
        #expect(reports.isEmpty)
        try probe(.failed("refused"), .failed("refused"))
        #expect(reports == ["a tcp 80: refused"] && machine.count(.notReady, isExternal: false) == 1)
        try probe(.passed, .passed)
        #expect(reports == ["a tcp 80: refused", "a ready"])
        #expect(try wake() == .seconds(1))
    }

    @Test mutating func `a frozen container keeps its verdict, and is probed when it thaws`() throws {
        try set("a", .ready, ["tcp": "80", "failures": "1"])
        send(.frozen(containers: ["a"]))
        answer(.failed("timed out"))
        #expect(cancelled.count == 1 && reports.isEmpty && running.isEmpty && machine.deadline == nil)
        send(.frozen(containers: []))
        answer(.failed("refused"))
        #expect(reports == ["a tcp 80: refused"])
    }

    @Test mutating func `a starting target is probed often at first, and never less often than the interval`() throws {
        try set("a", .starting)
        #expect(running.count == 1)
        while now < .zero + .seconds(30) {
            answer(.failed("refused"))
            let age: Duration = now - .zero
            #expect(reports == (age < ProbeMachine.quietStart ? [] : ["a tcp 80: refused"]))
            #expect(try wake() <= min(.seconds(1), age / 10 + .milliseconds(50)))
        }
        #expect(startedChecks < 80)
        answer(.passed)
        #expect(reports.last == "a ready")
    }

    @Test mutating func `all checks must pass, and the first failure ends the probe`() throws {
        try set("a", .notReady, ["tcp": "80", "http": "81/up?key=secret", "cmd": "check"])
        var kinds: [String] = []
        for outcome in [ProbeOutcome.passed, .failed("status 503"), .passed, .passed, .passed] {
            if running.isEmpty { try wake() }
            kinds += running.values.map(\.check.kind)
            answer(outcome)
        }
        #expect(kinds == ["tcp", "http", "tcp", "http", "cmd"])
        #expect(reports == ["a http 81: status 503", "a ready"])
    }

    @Test mutating func `a check that takes too long is cancelled, and its late result is ignored`() throws {
        try set("a", .ready, ["tcp": "80", "timeout": "500ms", "failures": "1"])
        #expect(try wake() == .milliseconds(500))
        #expect(cancelled == Array(running.keys) && reports == ["a \(ProbeCheck.tcp(port: 80)): timed out after 500ms"])
        answer(.passed)
        #expect(reports.count == 1)
    }

    @Test mutating func `a check that the node cannot run keeps a ready target ready`() throws {
        try set("a", .ready, ["cmd": "true", "failures": "1"])
        try set("b", .notReady, ["cmd": "true"])
        try probe(.inconclusive("no containerd"), .inconclusive("no containerd"))
        #expect(reports == ["b cmd: no containerd"])
    }

    @Test mutating func `new settings keep the verdict and are tried at once`() throws {
        try set("a", .ready)
        try probe(.failed("x"))
        try wake()
        try set("a", .starting, ["tcp": "81"])
        #expect(cancelled.count == 1 && running.values.contains { $0.check == .tcp(port: 81) })
        answer(.failed("x"))
        #expect(reports.isEmpty)
        try probe(.failed("x"))
        #expect(reports == ["a tcp 81: x"])
    }

    @Test mutating func `a removed target's check is cancelled and nothing more is due`() throws {
        try set("a", .starting)
        send(.changed(.remove(id: "a")))
        #expect(cancelled.count == 1 && machine.deadline == nil)
        answer(.passed)
        #expect(reports.isEmpty && machine.deadline == nil && machine.targetIDs.isEmpty)
    }

    @Test mutating func `a reason is one short line and changes at a limited rate`() throws {
        try set("a", .notReady, ["cmd": "check"])
        try probe(.failed("one\n\u{1b}[2Jtwo\u{202e}\t\"three\"\r\n"))
        #expect(reports == ["a cmd: one [2Jtwo \"three\""])
        for number in 1...25 { try probe(.failed("\(number)" + String(repeating: "é", count: 4000))) }
        #expect(reports.count == 3 && reports.allSatisfy { $0.utf8.count < 220 })
    }

    @Test mutating func `one service's hanging commands leave room for others, within the node's limit`() throws {
        let (limit, hanging) = (ProbeQueue.commandsMax, ["cmd": "sleep 99"])
        for number in 0..<100 { try set("a\(number)", .ready, hanging, service: "a") }
        #expect(running.count == limit / 2)
        for number in 0..<100 { try set("b\(number)", .ready, hanging, service: "b\(number)") }
        try set("socket", .ready, service: "a")
        #expect(running.count == limit + 1)
        // A cancelled command may still be running.
        send(.changed(.remove(id: "a0")))
        try wake()
        #expect(cancelled.count == 2 && running.count == limit + 1)
        send(.changed(.remove(id: "a99")))
        var probed: Set<String> = []
        while !running.isEmpty {
            #expect(running.count <= limit + 1)
            probed.formUnion(running.values.map(\.container))
            answer(.passed)
        }
        #expect(probed.count == 200 && !probed.contains("a99") && reports.isEmpty)
    }

    @Test mutating func `one stack's hanging commands leave room for another stack`() throws {
        for number in 0..<100 { try set("a\(number)", .ready, ["cmd": "sleep 99"], service: "a\(number)", stack: "a") }
        #expect(running.count == ProbeQueue.commandsMax)
        try set("b", .ready, ["cmd": "true"], service: "b", stack: "b")
        #expect(running.values.contains { $0.container == "b" })
    }

    @Test(arguments: ["tcp", "cmd"])
    mutating func `a check during which the node was frozen is no failure`(kind: String) throws {
        try set("a", .ready, [kind: "80", "failures": "1"])
        now = now + .seconds(8)
        send(.deadlineReached)
        #expect(reports.isEmpty)
    }

    @Test mutating func `five hundred targets share their wake-ups`() throws {
        for number in 0..<500 {
            now = now + .milliseconds(2)
            try set("t\(number)", .ready)
            answer(.passed)
        }
        var wakeUps: Int = 0
        while startedChecks < 1000 {
            try wake()
            answer(.passed)
            wakeUps += 1
        }
        #expect(wakeUps <= 41 && now <= .zero + .milliseconds(2025))
    }
}
