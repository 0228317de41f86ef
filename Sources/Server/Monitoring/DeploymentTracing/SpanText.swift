package import SwarmModel
package import Tracing

// Spans leave the swarm, so they hold only names and IDs.

extension SwarmTask {
    package var spanAttributes: SpanAttributes {
        var attributes: SpanAttributes = ["swarm.task.id": .string(id), "swarm.task.name": .string(displayName)]
        attributes["swarm.service.name"] = serviceName
        attributes["swarm.node.id"] = nodeID
        attributes["container.image.name"] = spec.containerSpec?.image.map(Redaction.image)
        return attributes
    }
}
