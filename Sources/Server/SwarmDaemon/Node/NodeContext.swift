import HostSystem
import Logging
import Monitoring
import SwarmNode

/// What all parts of a node share, and none of them changes.
final class NodeContext: Sendable {
    let configuration: DaemonConfiguration
    let facts: NodeFacts
    let ports: NodePorts
    let logger: Logger
    /// Nil if tracing is off.
    let tracer: OTLPTracer?
    let paths: StatePaths
    let usage: UsageSampler
    let events = EventHub()
    let files = StateFiles()
    let disk = DiskBudget()

    init(
        configuration: DaemonConfiguration, facts: NodeFacts, ports: NodePorts, logger: Logger,
        tracer: OTLPTracer? = nil
    ) {
        self.tracer = tracer
        (self.configuration, self.facts, self.ports, self.logger) = (configuration, facts, ports, logger)
        paths = StatePaths(directory: configuration.dataDirectory + "/swarm")
        usage = UsageSampler(startedAt: ports.clock.timestamp()) { (try? await ports.runtime.containers()) ?? [] }
    }

    var clock: any NodeClock { ports.clock }
    var runtime: any NodeRuntime { ports.runtime }
}
