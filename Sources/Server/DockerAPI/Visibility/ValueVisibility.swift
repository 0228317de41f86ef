import EngineHTTP
import Ports
import Reports
package import SwarmModel
import SwarmNode

// This file applies the `Redaction` for viewers to a caller, and to the objects that only a node has.

extension Principal {
    var seesValues: Bool { has(.environment) }
}

extension Redactable {
    func shown(to principal: Principal) -> Self { principal.seesValues ? self : redacted(.forViewers) }
}

extension Request {
    /// A filter by a hidden value would confirm a guess.
    func checkVisibility(ofLabels filters: [String]) throws(APIError) {
        for filter in filters {
            let parts = filter.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, Redaction.forViewers.label(parts[0], parts[1]) != parts[1] else { continue }
            try require(.environment, to: "filter by the value of \(parts[0])")
        }
    }
}

extension ContainerInfo: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        environment = Redaction.environment(environment)
        arguments = Redaction.commandLine(arguments)
        labels = redaction.labels(labels)
        // A health check's output is as sensitive as a log.
        for index in healthChecks.indices { healthChecks[index].output = Redaction.placeholder }
        request?.redact(redaction)
    }
}

extension ContainerRequest: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        if let failure = standalone?.startFailure, !failure.isEmpty {
            var task = TaskSpec(containerSpec: spec)
            task.logDriver = Driver(name: logDriver, options: logOptions)
            standalone?.startFailure = Redaction.error(failure, of: [task])
        }
        spec.redact(redaction)
        logOptions = Redaction.options(logOptions)
        standalone?.mounts?.redact(redaction)
        for (index, endpoint) in (standalone?.endpoints ?? []).enumerated() {
            standalone?.endpoints[index].driverOptions = endpoint.driverOptions.map(Redaction.options)
        }
    }
}

extension ImageInfo: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        configuration.env = configuration.env.map(Redaction.environment)
        configuration.entrypoint = configuration.entrypoint.map(Redaction.commandLine)
        configuration.cmd = configuration.cmd.map(Redaction.arguments)
        configuration.healthcheck?.redact(redaction)
    }
}

extension VolumeInfo: Redactable {
    package mutating func redact(_ redaction: Redaction) { options = Redaction.options(options) }
}

extension LocalNetwork: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        options = Redaction.credentials(in: options)
        addressingOptions = addressingOptions.map(Redaction.credentials)
    }
}

extension SwarmEvent: Redactable {
    /// `exec_create: mysql -pSECRET` becomes `exec_create`. A backup's error may quote its command's output.
    package mutating func redact(_ redaction: Redaction) {
        if action.hasPrefix("exec_") { action = String(action.prefix { $0 != ":" }) }
        if type == "volume", action == "backup" { attributes["error"] = nil }
        attributes = redaction.labels(attributes)
    }
}
