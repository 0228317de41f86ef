import LoadBalancer
import Overlay
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Collects the nodes' counts of new connections to the two versions of a service.
enum CanaryCounts {
    private static let call = NodeCall<AnyManager, Question, CanaryConnections>("nodes.canary.counts")
    private static let timeout: Duration = .seconds(2)
    private static let totalTimeout: Duration = .seconds(5)

    private struct Question: Codable, Sendable {
        var service: ObjectID
    }

    @NodeLoop static func addCalls(to calls: ClusterCallServer, _ network: any ContainerNetwork) {
        calls.on(call) { question, _ throws(SwarmError) in
            try await network.canaryConnections()[question.service] ?? CanaryConnections()
        }
    }

    static func collect(of service: ObjectID, on nodes: [ObjectID], _ calls: NodeCalls) async -> CanaryMeasurement {
        let results: [ObjectID: Result<CanaryConnections, SwarmError>] = await calls.callAll(
            call, on: nodes, timeout: timeout, totalTimeout: totalTimeout
        ) { _ in Question(service: service) }
        var measurement: CanaryMeasurement = CanaryMeasurement()
        for case (let node, .success(let counts)) in results {
            measurement.add(stable: counts.stable, canary: counts.canary, from: node)
        }
        return measurement
    }
}
