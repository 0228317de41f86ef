package import Dispatching
package import LoadBalancer
package import Overlay
package import SwarmCore
import SwarmModel
import Tracing

/// Finds the traced tasks that an update of a node's networking adds to its balancers, or removes from them.
package struct BalancerTracker: Sendable {
    /// One traced task's part in an update that is being applied.
    package struct Update: Sendable {
        fileprivate let parent: TraceContext
        fileprivate let attributes: SpanAttributes
        fileprivate let ports: Set<PublishedPort.Key>

        /// `failures` has the published ports that the node could not open.
        package func span(
            id: UInt64, from start: Timestamp, to end: Timestamp, failures: [PublishedPort.Key: String]
        ) -> SpanRecord {
            let failure = failures.filter { ports.contains($0.key.onAllAddresses) }.min { $0.key < $1.key }
            return SpanRecord(
                "update balancer", TraceContext(traceID: parent.traceID, spanID: id, isSampled: true), parent: parent,
                from: start, to: end, attributes: attributes, error: failure?.value)
        }
    }

    /// What the last update applied.
    private var networking = DesiredNetworking()
    private var services = KeyedList<ServiceEndpoints>()

    package init() {}

    /// Returns each task at most once for its start, and once for its stop.
    package mutating func updates(
        to new: DesiredNetworking, services newServices: KeyedList<ServiceEndpoints>, tasks: inout TracedTasks
    ) -> [Update] {
        defer { (networking, services) = (new, newServices) }
        var updates: [Update] = []
        for var entry in tasks.entries.values.filter({ !$0.isBalanced }) {
            let trace = entry.trace
            guard let service = (trace.isStopping ? services : newServices)[id: trace.service],
                let endpoint = service.endpoints[id: trace.task]
            else { continue }
            let ports = Self.ports(of: service)
            let was = Self.balances(endpoint, of: service.id, ports, in: networking)
            guard was == trace.isStopping, Self.balances(endpoint, of: service.id, ports, in: new) != was
            else { continue }
            entry.isBalanced = true
            tasks.entries.update(trace.task, to: entry)
            let attributes: SpanAttributes = [
                "swarm.service.name": .string(service.name), "swarm.task.id": .string(trace.task),
                "swarm.task.name": .string(endpoint.taskName),
                "swarm.balancer.change": .string(trace.isStopping ? "remove" : "add"),
            ]
            updates.append(Update(parent: entry.parent, attributes: attributes, ports: ports))
        }
        return updates
    }

    private static func ports(of service: ServiceEndpoints) -> Set<PublishedPort.Key> {
        Set(
            service.ports.compactMap { port in
                guard !port.isHostMode, let transport = TransportProtocol(rawValue: port.effectiveProtocol),
                    let number = port.publishedPort.flatMap(UInt16.init(exactly:))
                else { return nil }
                return PublishedPort.Key(transport: transport, port: number)
            })
    }

    /// Whether a virtual IP or a published port sends connections to the task.
    private static func balances(
        _ endpoint: TaskEndpoint, of service: ObjectID, _ ports: Set<PublishedPort.Key>, in desired: DesiredNetworking
    ) -> Bool {
        endpoint.addresses.contains { id, address in
            func holds(_ backends: [IPv4Address], _ policy: BalancingPolicy) -> Bool {
                backends.contains(address) || policy.canary?.backends.contains(address) == true
            }
            guard let network = desired.networks[id] else { return false }
            guard network.isIngress else {
                return network.services[id: service].map { holds($0.backends, $0.policy) } ?? false
            }
            // All of a service's ports have the same backends.
            let port = desired.publishedPorts.first { $0.mode == .ingress && ports.contains($0.key.onAllAddresses) }
            return port.map { holds($0.backends, $0.policy) } ?? false
        }
    }
}
