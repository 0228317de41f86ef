import LinuxNetwork
import Monitoring
import Orchestration
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Answers the autoscaler's call for the usage and the open connections of this node's tasks.
struct TaskSampler: Sendable {
    static let call = NodeCall<AnyManager, SampleRequest, NodeSamples>("nodes.autoscale.samples")
    /// How long the leader waits for one node.
    static let timeout: Duration = .seconds(3)
    /// No further task's connections are counted after this long, so that the others arrive in time.
    private static let countingBudget: Duration = .seconds(2)

    private let context: NodeContext
    /// Not the one of drains, which must not wait behind a round.
    private let counter = ConnectionCounter()

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ context: NodeContext) {
        let sampler = TaskSampler(context: context)
        calls.on(call) { request, _ throws(SwarmError) in await sampler.samples(for: request) }
    }

    private init(context: NodeContext) { self.context = context }

    private func samples(for request: SampleRequest) async -> NodeSamples {
        let start: Instant = context.clock.now()
        let containers: [ContainerUsage] = await context.usage.sample().containers
        var samples = NodeSamples(at: context.clock.now())
        let (measured, counted): (Set<ObjectID>, Set<ObjectID>) = (Set(request.usage), Set(request.connections))
        for container in containers {
            guard let task = container.taskID else { continue }
            if measured.contains(task) {
                samples.usage[task] = NodeSamples.Usage(
                    cpuNanoseconds: container.cpuNanoseconds, memoryBytes: container.workingSetBytes)
            }
            if counted.contains(task), context.clock.now() - start < Self.countingBudget {
                // The leader counts a task without a sample as missing, and reports that.
                samples.connections[task] = try? await connections(of: container.id)
            }
        }
        return samples
    }

    private func connections(of id: String) async throws(SwarmError) -> UInt64 {
        var owner: ConnectionCounter.Owner = .namespace(path: context.facts.namespaceDirectory + "/" + id)
        if try await context.runtime.inspect(id).request?.network == .host {
            owner = .processes(try await context.runtime.processes(id).map(\.pid))
        }
        return UInt64(try await counter.openConnections(of: owner))
    }
}
