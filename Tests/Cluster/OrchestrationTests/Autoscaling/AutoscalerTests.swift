import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Orchestration

@Suite struct AutoscalerTests {
    private func queue(replicas: UInt64, _ options: [String: String] = [:]) -> ScaledService {
        ScaledService(replicas: replicas, ["query": "q", "query-target": "10"].merging(options) { $1 })
    }

    @Test func `CPU is a rate between two samples, relative to the reservation`() {
        var web = ScaledService(replicas: 2, ["cpu": "70%"])
        web.cpus = 2.8
        #expect(web.run(1) == [2] && web.status?.state == .starting)
        #expect(web.run(1) == [4])
        #expect(web.service.scalingDecisions?.last?.summary == "2 to 4 replicas: cpu at 140% a task, target 70%")
        #expect(web.run(30).allSatisfy { $0 == 4 } && web.status?.state == .steady)
    }

    @Test func `the metric that needs the most replicas wins`() {
        var web = ScaledService(replicas: 2, ["memory": "50%", "connections": "100", "cpu": "0.5"])
        (web.bytes, web.connections) = (75 << 20, 500)
        #expect(web.run(1) == [5])
        #expect(web.status?.metrics.map(\.desired) == [nil, 3, 5])
    }

    @Test(arguments: [(89.0, 9), (90, 10), (110, 10), (111, 12)] as [(Double, UInt64)])
    func `nothing changes within the tolerance`(load: Double, expected: UInt64) {
        var web = queue(replicas: 10, ["down-window": "0s"])
        web.query = .success(load)
        #expect(web.run(1) == [expected])
    }

    @Test func `a step adds four replicas or doubles them, up to the maximum`() {
        var web = queue(replicas: 1)
        web.query = .success(1e300)
        #expect(web.run(1) == [5] && web.service.scalingDecisions?.last?.limit == "rate")
        #expect(web.run(6) == [10, 20, 40, 50, 50, 50])
        #expect(web.service.scalingDecisions?.last?.limit == "max")
        #expect(web.autoscaler.takeNewProblems().map(\.state) == [.atMaximum])
    }

    @Test func `the options limit steps and delay a step up`() {
        var web = queue(replicas: 2, ["up-step": "1", "down-step": "2", "up-window": "30s", "down-window": "0s"])
        web.query = .success(60)
        #expect(web.run(7) == [2, 2, 3, 4, 5, 6, 6])
        web.query = .success(0)
        #expect(web.run(4) == [4, 2, 1, 1])
    }

    @Test func `the count falls to the highest recommendation of the window`() {
        var web = queue(replicas: 8, ["down-window": "1m"])
        web.query = .success(80)
        web.run(10)
        web.query = .success(50)
        #expect(web.run(1) == [8] && web.status?.message == "scaling down in 45s if the load stays low")
        web.query = .success(10)
        #expect(web.run(4) == [8, 8, 5, 1])
    }

    @Test func `a new leader, a pause and a count by hand each start a whole window`() {
        let interruptions: [(inout ScaledService) -> Void] = [
            { $0.changeLeader() }, { $0.now = $0.now + .seconds(600) }, { $0.setReplicas(7) },
        ]
        for interrupt in interruptions {
            var web = queue(replicas: 8, ["down-window": "1m"])
            web.run(4)
            interrupt(&web)
            #expect(web.run(5).map { $0 > 1 } == [true, true, true, true, false])
        }
    }

    @Test func `a metric that cannot be read stops scaling down, but not up`() {
        var web = queue(replicas: 4, ["connections": "10", "down-window": "1m"])
        web.query = .failure(SwarmError(.unavailable, "refused"))
        #expect(web.run(100).allSatisfy { $0 == 4 })
        #expect(web.autoscaler.takeNewProblems().map(\.message) == ["not scaling down: cannot read query: refused"])
        web.connections = 60
        #expect(web.run(1) == [6])
        (web.connections, web.query) = (0, .success(0))
        #expect(web.run(4) == [6, 6, 6, 1])
    }

    @Test(arguments: [Double.nan, .infinity, -1])
    func `a result that is no amount is not read as one`(result: Double) {
        var web = queue(replicas: 4, ["down-window": "0s"])
        web.query = .success(result)
        #expect(web.run(2) == [4, 4] && web.status?.state == .unreadable)
    }

    @Test func `tasks without a sample argue against a change`() {
        var web = ScaledService(replicas: 4, ["memory": "50%", "down-window": "0s"])
        (web.silent, web.bytes) = ([0, 1], 90 << 20)
        #expect(web.run(1) == [4])
        web.bytes = 10 << 20
        #expect(web.run(1) == [4])
        web.silent = [0, 1, 2, 3]
        #expect(web.run(1) == [4] && web.status?.state == .unreadable)
        web.silent = [0]
        #expect(web.run(1) == [3])
    }

    @Test(arguments: [(2.8, 4), (0.1, 2)] as [(Double, UInt64)])
    func `tasks that have lost their readiness count only if they are overloaded`(cpus: Double, expected: UInt64) {
        var web = ScaledService(replicas: 2, ["cpu": "70%", "down-window": "0s"])
        web.hasBeenReady = true
        (web.unready, web.cpus) = ([0, 1], cpus)
        web.setReplicas(2)
        #expect(web.run(2).last == expected)
    }

    @Test func `tasks that never become ready do not drive the count to its maximum`() {
        var web = ScaledService(replicas: 2, ["connections": "10"])
        (web.unready, web.connections) = (Set(2..<50), 60)
        #expect(web.run(20).allSatisfy { $0 == 6 })
        #expect(
            web.status?.metrics.first?.summary == "connections at 30 a task, target 10 (4 not ready): needs 6 replicas")
    }

    @Test func `an update's extra tasks add no replicas, and it is never scaled down`() {
        var web = ScaledService(replicas: 4, ["memory": "50m", "down-window": "0s"])
        web.change { $0.updateStatus = UpdateStatus(state: "updating") }
        web.setReplicas(4, extra: 4)
        web.bytes = 50 << 20
        #expect(web.run(2) == [4, 4])
        web.bytes = 25 << 20
        #expect(web.run(1) == [4] && web.status?.state == .updating)
        web.change { $0.updateStatus?.state = "completed" }
        #expect(web.run(1) == [2])
    }

    @Test func `a service at 0 or in quarantine is left alone`() {
        var (stopped, held) = (queue(replicas: 0), queue(replicas: 2))
        held.change { $0.quarantine = Quarantine(since: .zero) }
        (stopped.query, held.query) = (.success(100), .success(100))
        #expect(stopped.run(2) == [0, 0] && held.run(2) == [2, 2])
        #expect(stopped.status?.state == .paused && held.status?.state == .paused)
    }

    @Test func `a refused step is reported once, and tried until it passes`() {
        var web = queue(replicas: 2)
        (web.query, web.refusal) = (.success(40), SwarmError(.permissionDenied, "over quota"))
        web.run(1)
        #expect(web.autoscaler.takeNewProblems().map(\.message) == ["cannot scale to 4 replicas: over quota"])
        web.run(5)
        #expect(web.autoscaler.takeNewProblems().isEmpty && web.status?.state == .blocked)
        web.refusal = nil
        #expect(web.run(2) == [4, 4] && web.status?.state == .steady)
    }

    @Test func `a service is in one round at a time, and is dropped with its labels`() throws {
        var web = queue(replicas: 2)
        let begun = web.autoscaler.beginRound(in: web.store, at: web.now)
        let round = try #require(begun)
        #expect(web.autoscaler.beginRound(in: web.store, at: web.now + .seconds(60)) == nil)
        web.change { $0.spec.labels = nil }
        let results = RoundResults(queries: ["q": .success(100)])
        #expect(web.autoscaler.finish(round, results, in: web.store, at: web.now, time: .zero).isEmpty)
        #expect(web.autoscaler.nextRound == nil)
    }

    /// The model keeps every recommendation.
    @Test(arguments: 0..<30 as Range<UInt64>)
    func `any load gives the counts of a plain model`(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var web = queue(
            replicas: 4, ["min": "2", "max": "30", "tolerance": "0%", "up-window": "30s", "down-window": "90s"])
        var recommendations: [UInt64] = []
        for round in 0..<100 {
            let (needed, current) = (generator.next() % 40, web.replicas)
            let fails = generator.next() % 10 == 0
            web.query = fails ? .failure(SwarmError(.unavailable, "")) : .success(Double(needed * 10))
            recommendations.append(fails ? current : min(max(needed, 2), 30))
            let lowest = (recommendations.suffix(2) + (round < 2 ? [4] : [])).min() ?? 0
            let highest = (recommendations.suffix(6) + (round < 6 ? [4] : [])).max() ?? 0
            #expect(web.run(1) == [min(max(current, lowest), highest, current + max(4, current))])
        }
    }
}
