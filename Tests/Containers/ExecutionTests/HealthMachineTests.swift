import SwarmCore
import SwarmModel
import Testing

@testable import Execution

@Suite struct HealthMachineTests {
    /// A container whose checks are answered by a script, on virtual time.
    struct Patient {
        var machine: HealthMachine
        var now = Instant(nanoseconds: 1_000_000_000)
        var reports: [HealthMachine.Status] = []
        var warnings: [String] = []
        var shown: [String?] = []
        /// When each check began, in seconds since the start.
        var begun: [Double] = []
        private let origin = Instant(nanoseconds: 1_000_000_000)

        init(_ configuration: HealthConfig, wasHealthy: Bool = false, checksEarly: Bool = false) {
            var configuration = configuration
            configuration.test = configuration.test ?? ["CMD", "true"]
            guard let settings = HealthSettings(configuration) else { preconditionFailure("not a check") }
            machine = HealthMachine(settings: settings, wasHealthy: wasHealthy, checksEarly: checksEarly)
        }

        func wall() -> Timestamp { Timestamp(nanoseconds: now.nanoseconds) }

        mutating func start(age: Duration = .zero) { take(machine.receive(.started(age: age), at: now)) }

        /// Lets the next deadline come.
        mutating func wake() -> [HealthMachine.Effect] {
            if let deadline = machine.deadline { now = max(now, deadline) }
            return machine.receive(.deadlineReached, at: now)
        }

        /// Runs the next check; with nil, the node cannot run it.
        mutating func check(_ code: Int?, lasting duration: Duration = .milliseconds(10)) {
            let effects = wake()
            guard case .run(let number)? = effects.first else {
                Issue.record("no check was due")
                return
            }
            begun.append(Double((now - origin).wholeNanoseconds) / 1e9)
            guard let code else { return take(machine.receive(.couldNotRun(check: number, reason: "hung"), at: now)) }
            let start = wall()
            now = now + duration
            let result = HealthResult(start: start, end: wall(), exitCode: code, output: "code \(code)")
            take(machine.receive(.finished(check: number, result), at: now))
        }

        mutating func take(_ effects: [HealthMachine.Effect]) {
            for effect in effects {
                switch effect {
                case .report(let status, _): reports.append(status)
                case .warn(let reason): warnings.append(reason)
                case .showFailures(let failed): shown.append(failed?.text)
                case .run, .kill: break
                }
            }
        }
    }

    static let second: Int64 = 1_000_000_000

    @Test func `the first check comes after one interval and a success makes the container healthy`() {
        var patient = Patient(HealthConfig())
        patient.start()
        patient.check(0)
        #expect(patient.begun == [30])
        #expect(patient.reports == [.healthy])
        patient.check(0)
        #expect(patient.begun[1] == 60.01)
        #expect(patient.reports == [.healthy])
    }

    @Test func `as many failures in a row as retries make it unhealthy, a success starts the count again`() {
        var patient = Patient(HealthConfig(interval: Self.second))
        patient.start()
        for code in [0, 1, 1, 0, 1, 1] { patient.check(code) }
        #expect(patient.reports == [.healthy])
        #expect(patient.machine.failingStreak == 2)
        patient.check(7)
        #expect(patient.reports == [.healthy, .unhealthy])
        patient.check(0)
        #expect(patient.reports == [.healthy, .unhealthy, .healthy])
    }

    @Test func `failures in the start period do not count and come at the start interval`() {
        var patient = Patient(
            HealthConfig(
                interval: 10 * Self.second, startPeriod: 4 * Self.second, startInterval: Self.second, retries: 1))
        patient.start()
        for _ in 0..<3 { patient.check(1, lasting: .zero) }
        #expect(patient.begun == [1, 2, 3])
        #expect(patient.reports == [])
        // The fourth begins when the period is over.
        patient.check(1, lasting: .zero)
        #expect(patient.reports == [.unhealthy])
        #expect(patient.begun == [1, 2, 3, 4])
    }

    @Test func `a success ends the start period for good`() {
        var patient = Patient(
            HealthConfig(
                interval: 10 * Self.second, startPeriod: 60 * Self.second, startInterval: Self.second, retries: 2))
        patient.start()
        for code in [0, 1, 1] { patient.check(code, lasting: .zero) }
        #expect(patient.begun == [1, 11, 21])
        #expect(patient.reports == [.healthy, .unhealthy])
    }

    @Test func `a check that could not run changes nothing, and is logged once in a row`() {
        var patient = Patient(HealthConfig(retries: 2))
        patient.start()
        for code in [0, nil, nil, nil, 1, nil] { patient.check(code) }
        #expect(patient.reports == [.healthy] && patient.warnings == ["hung", "hung"])
        #expect(patient.machine.results.map(\.exitCode) == [0, 1])
        patient.check(1)
        #expect(patient.reports == [.healthy, .unhealthy])
    }

    @Test func `only the last five results are kept`() {
        var patient = Patient(HealthConfig())
        patient.start()
        for code in 0..<8 { patient.check(code) }
        #expect(patient.machine.results.map(\.exitCode) == [3, 4, 5, 6, 7])
    }

    @Test func `a suspended container is not checked, a resumed one is`() {
        var patient = Patient(HealthConfig())
        patient.start()
        #expect(patient.wake() == [.run(check: 1)])
        #expect(patient.machine.receive(.suspended, at: patient.now) == [.kill(check: 1)])
        #expect(patient.machine.deadline == nil)
        #expect(patient.machine.receive(.deadlineReached, at: patient.now + .seconds(99)) == [])
        patient.start(age: .seconds(100))
        #expect(patient.wake() == [.run(check: 2)])
        let late = HealthResult(start: patient.wall(), end: patient.wall(), exitCode: 0, output: "")
        #expect(patient.machine.receive(.finished(check: 1, late), at: patient.now) == [])
    }

    @Test func `after a restart of the daemon a healthy container stays healthy and its age counts`() {
        var patient = Patient(HealthConfig(startPeriod: 50 * Self.second, retries: 1), wasHealthy: true)
        patient.start(age: .seconds(100))
        #expect(patient.machine.status == .healthy)
        patient.check(1)
        #expect(patient.begun == [30])
        #expect(patient.reports == [.unhealthy])
    }

    @Test func `defaults are Docker's, and NONE, nothing and unknown kinds are no check`() throws {
        let settings = try #require(HealthSettings(HealthConfig(test: ["CMD-SHELL", "exit 1"])))
        #expect(settings.command == ["/bin/sh", "-c", "exit 1"])
        #expect(settings.interval == .seconds(30) && settings.timeout == .seconds(30))
        #expect(settings.startPeriod == .zero && settings.startInterval == .seconds(5) && settings.retries == 3)
        for test in [nil, [], ["NONE"], ["CMD"], ["HTTP", "/"]] as [[String]?] {
            #expect(HealthSettings(HealthConfig(test: test)) == nil)
        }
        #expect(HealthSettings(nil) == nil)
    }

    @Test func `probes run more often than commands, and give a slow starter the same 90 s`() throws {
        let labels = ["com.swarmd.health.http": "80/up", "com.swarmd.health.tcp": "81"]
        let probe = HealthProbe(ServiceOptions(labels: labels), addresses: [])
        var patient = Patient(HealthConfig())
        patient.machine = HealthMachine(settings: try #require(HealthSettings(nil, probe: probe)))
        #expect(patient.machine.settings.probes.map(\.description) == ["tcp 81", "http 80"])
        patient.start()
        for _ in 0..<200 where patient.reports.isEmpty { patient.check(1, lasting: .zero) }
        #expect(patient.begun.first == 0.5 && patient.begun.suffix(3) == [80, 85, 90] && patient.reports == [.unhealthy])

        let hasty = try #require(HealthSettings(HealthConfig(test: ["NONE"], interval: 1_000_000), probe: probe))
        #expect(hasty.interval == .milliseconds(100) && hasty.command.isEmpty)
        let both = try #require(HealthSettings(HealthConfig(test: ["CMD", "true"]), probe: probe))
        #expect(both.interval == .seconds(30) && both.command == ["true"] && both.probes.count == 2)
    }

    @Test func `early checks double their pause, and a task that never passes lives as long as without them`() {
        var patient = Patient(HealthConfig(), checksEarly: true)
        patient.start()
        for _ in 0..<20 where patient.reports.isEmpty { patient.check(1, lasting: .zero) }
        #expect(patient.begun == [0.25, 0.75, 1.75, 3.75, 7.75, 15.75, 30, 46, 60, 90])
        #expect(patient.reports == [.unhealthy])
        let counted: [String?] = ["health check failed (1 of 3)", "health check failed (2 of 3)"]
        #expect(patient.shown == ["health check has not passed"] + counted)
    }

    @Test func `an early check waits for the ports, and its success ends the early checks`() {
        var patient = Patient(HealthConfig(), checksEarly: true)
        patient.start()
        for number in 1...4 {
            #expect(patient.wake() == [.run(check: number)] && patient.machine.isEarly)
            patient.take(patient.machine.receive(.tooSoon(check: number), at: patient.now))
        }
        for code in [1, 0, 0] { patient.check(code, lasting: .zero) }
        #expect(patient.begun == [1.25, 1.75, 31.75] && patient.reports == [.healthy] && patient.shown.isEmpty)
    }

    @Test(arguments: [nil, 60_000_000_000] as [Int64?])
    func `a start interval is obeyed, with a start period or without`(period: Int64?) {
        var patient = Patient(HealthConfig(startPeriod: period, startInterval: 4 * Self.second), checksEarly: true)
        patient.start()
        for code in [1, 1, 1, 0, 0] { patient.check(code, lasting: .zero) }
        #expect(patient.begun == [4, 8, 12, 16, 46] && patient.reports == [.healthy])
    }

    @Test func `failures show until a check passes, and a flapping check is not shown each time`() {
        var patient = Patient(HealthConfig())
        patient.start()
        for code in [0, 1, 1, 0] { patient.check(code) }
        #expect(patient.shown == ["health check failed (1 of 3)", "health check failed (2 of 3)", nil])
        var hasty = Patient(HealthConfig(interval: Self.second / 10))
        hasty.start()
        for code in (0..<100).map({ $0 % 2 }) + Array(repeating: 0, count: 25) { hasty.check(code, lasting: .zero) }
        #expect(hasty.shown.count <= 7 && hasty.shown.last == .some(nil))
    }

    @Test func `what the task leaves open comes from the image, field by field`() {
        let image = HealthConfig(test: ["CMD", "image"], interval: 5, timeout: 6, startPeriod: 7, retries: 8)
        #expect(HealthConfig.merged(task: nil, image: image) == image)
        #expect(HealthConfig.merged(task: HealthConfig(test: ["NONE"]), image: nil) == HealthConfig(test: ["NONE"]))
        let merged = HealthConfig.merged(
            task: HealthConfig(test: [], interval: 50, timeout: 0, startInterval: 9), image: image)
        let expected = HealthConfig(
            test: ["CMD", "image"], interval: 50, timeout: 6, startPeriod: 7, startInterval: 9, retries: 8)
        #expect(merged == expected)
    }
}
