import Execution
import SwarmCore
import SwarmModel
import Testing

@Suite struct TaskDrainTests {
    private var drain = TaskDrain(at: .zero)
    private var settings = DrainSettings(SwarmTask(id: "t"))
    private var now = Instant.zero
    private var messages: [String] = []

    /// Advances from deadline to deadline, and answers each count with `connections`.
    private mutating func finish(routes: TaskDrain.Routes = .removed, connections: Int = 0) -> TaskDrain.Summary? {
        for _ in 0..<1000 {
            var isAnswered = false
            for operation in drain.advance(settings, routes: routes, at: now) {
                switch operation {
                case .countConnections:
                    drain.receive(.counted(connections))
                    isAnswered = true
                case .runPreStop: break
                case .report(let message): messages.append(message)
                case .finish(let summary): return summary
                }
            }
            if !isAnswered { now = drain.deadline }
        }
        return nil
    }

    @Test mutating func `a task without connections stops at once and reports nothing`() {
        let summary = finish()
        #expect(summary?.duration == .zero)
        #expect(messages.isEmpty)
    }

    @Test mutating func `the wait for the leader has a limit`() {
        let summary = finish(routes: .pending)
        #expect(summary?.duration == DrainSettings.leaderTimeout)
        #expect(summary?.isUnconfirmed == true)
        #expect(messages == ["draining: waiting for other nodes to stop routing to the task", "stopping"])
    }

    @Test mutating func `a fixed delay replaces an old leader's confirmation`() {
        let summary = finish(routes: .unconfirmable)
        #expect(summary?.duration == DrainSettings.fallbackDelay)
        #expect(summary?.isUnconfirmed == false)
    }

    @Test mutating func `each step follows the one before and ends at its limit`() {
        (settings.minimum, settings.timeout) = (.seconds(5), .seconds(20))
        (settings.preStop, settings.preStopTimeout) = ("sleep 100", .seconds(7))
        let summary = finish(connections: 2)
        #expect(summary?.duration == .seconds(32))
        #expect(summary?.remainingConnections == 2)
        #expect(
            messages == [
                "draining: waiting for drain.min to pass", "draining: waiting for 2 open connections",
                "draining: running the pre-stop command", "stopping",
            ])
    }

    @Test mutating func `a count that is not answered is not repeated and does not hold the task`() {
        var counts = 0
        while now < .zero + settings.timeout {
            counts += drain.advance(settings, routes: .removed, at: now).count { $0 == .countConnections }
            now = drain.deadline
        }
        let summary = finish()
        #expect(counts == 1)
        #expect(summary?.duration == settings.timeout)
    }

    @Test func `the defaults follow the grace period and the endpoint mode`() {
        var task = SwarmTask(id: "t")
        task.spec.containerSpec = ContainerSpec()
        task.spec.containerSpec?.stopGracePeriod = 40_000_000_000
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "app"))]
        #expect(DrainSettings(task).timeout == .seconds(40))
        #expect(DrainSettings(task).minimum == .zero)
        task.endpoint = Endpoint(spec: EndpointSpec(mode: "dnsrr"))
        #expect(DrainSettings(task).minimum == .seconds(5))
        task.serviceLabels = ["com.swarmd.drain.min": "0s", "com.swarmd.drain.pre-stop": "true"]
        #expect(task.longestStop == DrainSettings.leaderTimeout + .seconds(120))
    }
}
