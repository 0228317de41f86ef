import SwarmCore
import SwarmModel
import Testing

@Suite struct AutoscaleOptionTests {
    private func refusal(_ options: [String: String], _ change: (inout ServiceSpec) -> Void = { _ in }) -> String {
        var spec = ScaledService.spec(options)
        change(&spec)
        do { try OptionValidation.check(spec, stored: []) } catch { return error.message }
        return "accepted"
    }

    @Test(arguments: [
        (["min": "5", "max": "3", "cpu": "70%"], "autoscale.min (5) is above com.swarmd.autoscale.max (3)"),
        (["cpu": "70%"], "autoscale.cpu needs an upper bound"), (["max": "3"], "needs a metric"),
        (["max": "3", "query": "up"], "need each other"),
        (["max": "3", "cpu": "70"], "label com.swarmd.autoscale.cpu"),
        (["max": "3", "cpu": "0%"], "1% to 1000%"), (["max": "3", "memory": "80"], "a size with a unit"),
        (["max": "3", "connections": "inf"], "above zero"), (["min": "0", "max": "3", "cpu": "1%"], "from 1 to"),
        (["max": "3", "cpu": "0.5", "memory": "1g", "connections": "2.5"], "accepted"),
    ])
    func `bad options are refused with their key and the reason`(options: [String: String], text: String) {
        #expect(refusal(options).contains(text))
    }

    @Test(arguments: ["cpu", "memory"]) func `a percentage needs a reservation`(metric: String) {
        #expect(refusal(["max": "3", metric: "70%"]) == "accepted")
        #expect(
            refusal(["max": "3", metric: "70%"]) { $0.taskTemplate.resources = nil }.contains("--reserve-\(metric)"))
    }

    @Test func `only a replicated service can be autoscaled`() {
        for mode in [ServiceMode(global: GlobalMode()), ServiceMode(replicatedJob: ReplicatedJobMode())] {
            #expect(refusal(["max": "3", "cpu": "70%"]) { $0.mode = mode }.contains("has no replicas to scale"))
        }
    }

    @Test(
        arguments: [(5, nil, 5), (5, 2, 5), (9, nil, 6), (5, 0, 0), (0, nil, 0), (0, 3, 3)]
            as [(UInt64, UInt64?, UInt64)])
    func `a spec without a count keeps the present one, and a rollback keeps any but 0`(
        present: UInt64, stated: UInt64?, expected: UInt64
    ) {
        var spec = ScaledService.spec(["min": "2", "max": "6", "cpu": "70%"], replicas: stated)
        spec.keepAutoscaledCount(of: ScaledService.spec(["max": "10", "cpu": "70%"], replicas: present))
        #expect(spec.replicas == expected)
    }
}
