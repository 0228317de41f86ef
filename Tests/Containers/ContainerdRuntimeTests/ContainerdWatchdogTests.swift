import Testing

@testable import ContainerdRuntime

@Suite struct ContainerdWatchdogTests {
    private var watchdog: ContainerdWatchdog = ContainerdWatchdog()

    /// The seconds at which each effect came.
    private mutating func observe(
        _ observation: ContainerdWatchdog.Observation, seconds: Int
    ) -> [ContainerdWatchdog.Effect: [Int]] {
        var times: [ContainerdWatchdog.Effect: [Int]] = [:]
        for time in stride(from: 2, through: seconds, by: 2) {
            if let effect = watchdog.receive(observation) { times[effect, default: []].append(time) }
        }
        return times
    }

    @Test mutating func `restarts become rarer until containerd has been stable`() {
        #expect(observe(.idle, seconds: 100) == [.reportUnresponsive: [6], .restart: [30, 90]])
        #expect(observe(.answered, seconds: 60) == [.reportRecovered: [2]])
        #expect(observe(.idle, seconds: 3000)[.restart] == [120, 360, 840, 1800, 2760])
        _ = observe(.answered, seconds: 600)
        #expect(observe(.idle, seconds: 30)[.restart] == [30])
    }

    @Test mutating func `a starved containerd is restarted only after five minutes without any answer`() {
        for _ in 0..<5 {
            #expect(observe(.busy, seconds: 290) == [.reportUnresponsive: [6]])
            #expect(observe(.answered, seconds: 2) == [.reportRecovered: [2]])
        }
        #expect(observe(.busy, seconds: 800)[.restart] == [300])
    }

    @Test mutating func `a containerd that cannot be examined is only reported`() {
        #expect(observe(.unknown, seconds: 9000) == [.reportUnresponsive: [6]])
    }

    @Test func `a full log keeps its end, and stays the same file`() async throws {
        let scratch: ScratchDirectory = try ScratchDirectory()
        let log: ContainerdLog = ContainerdLog(path: scratch.path + "/log", bytesMax: 6)
        scratch.shell("echo one >log; ln log open")
        await log.rotateIfFull()
        #expect(scratch.shell("cat log*; echo three >>open") == "one")
        await log.rotateIfFull()
        #expect(scratch.shell("echo four >>open; grep . log.1 log") == "log.1:three log:four")
    }
}
