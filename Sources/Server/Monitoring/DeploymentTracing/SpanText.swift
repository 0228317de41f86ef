import Events
package import SwarmModel
package import Tracing

// Spans leave the swarm, so they hold only names and IDs, and errors without the values that may be secrets.

extension SwarmTask {
    package var spanAttributes: SpanAttributes {
        var attributes: SpanAttributes = ["swarm.task.id": .string(id), "swarm.task.name": .string(displayName)]
        attributes["swarm.service.name"] = serviceName
        attributes["swarm.node.id"] = nodeID
        attributes["container.image.name"] = spec.containerSpec?.image.map(Redaction.image)
        return attributes
    }
}

extension TaskSpec {
    /// An error about this spec, without its environment values, arguments, mount options and registry login.
    package func redacting(_ error: String) -> String {
        let image = containerSpec?.image ?? ""
        let shown = Redaction.image(image)
        return Redaction.text(
            shown == image ? error : error.replacing(image, with: shown), hiding: Redaction.values(in: self))
    }
}
