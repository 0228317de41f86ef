import SwarmCore
import SwarmModel

/// What an engine would refuse, found before anything is deployed.
extension Translation {
    /// The key of a stack file's service that sets a field.
    private static func path(of field: SpecField) -> String {
        switch field {
        case .name: ""
        case .replicas: "deploy.replicas"
        case .resources: "deploy.resources"
        case .restartPolicy: "deploy.restart_policy"
        case .restartCondition: "deploy.restart_policy.condition"
        case .stopGracePeriod: "stop_grace_period"
        case .healthcheck: "healthcheck"
        case .updateConfig: "deploy.update_config"
        case .updateFailureAction: "deploy.update_config.failure_action"
        case .updateOrder: "deploy.update_config.order"
        case .rollbackConfig: "deploy.rollback_config"
        case .rollbackFailureAction: "deploy.rollback_config.failure_action"
        case .rollbackOrder: "deploy.rollback_config.order"
        case .endpointMode: "deploy.endpoint_mode"
        case .ports: "ports"
        case .mounts, .mountType: "volumes"
        case .secrets: "secrets"
        case .configs: "configs"
        }
    }

    /// Older keys of a service, and what goes before them.
    private static let older = [
        ("restart", "deploy.restart_policy"), ("scale", "deploy.replicas"), ("cpus", "deploy.resources.limits.cpus"),
        ("mem_limit", "deploy.resources.limits.memory"), ("pids_limit", "deploy.resources.limits.pids"),
        ("mem_reservation", "deploy.resources.reservations.memory"),
    ]

    /// Tells which keys of a service have no effect, since another says the same thing.
    mutating func noteOverruled(_ entry: Value.Entry) {
        for (key, path) in Self.older where entry.value[key] != nil {
            let other = path.split(separator: ".").reduce(entry.value as Value?) { $0?[String($1)] }
            guard let other, let own = entry.value[key] else { continue }
            let agree: Bool = key == "restart" ? Self.restart(own, agreesWith: other) : own.text == other.text
            findings.warn(
                agree ? .redundant : .overruledKey(key), at: entry.value.keyPosition(key),
                path: "services.\(entry.key).\(key)",
                "has no effect beside \(path)")
        }
    }

    /// A file that also serves docker compose needs both.
    private static func restart(_ restart: Value, agreesWith policy: Value) -> Bool {
        let conditions = ["no": "none", "always": "any", "unless-stopped": "any", "on-failure": "on-failure"]
        return conditions[restart.string ?? ""] == policy["condition"]?.string ?? "any"
    }

    private static func words(_ error: SwarmError) -> String {
        error.message.replacing("rpc error: code = InvalidArgument desc = ", with: "")
    }

    mutating func checkByEngine(_ spec: NetworkSpec, _ value: Value?, _ path: String) {
        guard !isDocker else { return }
        do throws(SwarmError) {
            try spec.validate()
            try spec.checkLimits()
        } catch {
            findings.error(at: value?.position, path: path, "\(spec.name): \(Self.words(error))")
        }
    }

    /// Of a secret or a config.
    mutating func checkFileName(_ name: String, _ entry: Value.Entry, _ path: String) {
        guard !isDocker else { return }
        do throws(SwarmError) {
            try NameRule.checkFile(name)
            try SwarmLimit.checkLabels(labels(entry.value["labels"]), was: nil, for: "the object")
        } catch {
            findings.error(at: entry.keyPosition, path: path, "\(name): \(Self.words(error))")
        }
    }

    mutating func checkByEngine(_ spec: ServiceSpec, _ entry: Value.Entry) {
        var spec = spec
        // An image that is none has been told.
        if spec.taskTemplate.containerSpec?.image == nil { spec.taskTemplate.containerSpec?.image = "image" }
        // These have been looked at one by one.
        spec.taskTemplate.placement?.constraints = nil
        do throws(SwarmError) {
            try spec.validate()
            try spec.checkLimits()
        } catch {
            let reason = Self.words(error)
            let keys = (error.invalidField.map(Self.path) ?? "").split(separator: ".").map(String.init)
            var position = entry.keyPosition
            var value: Value? = entry.value
            for key in keys {
                guard let inner = value?[key] else { break }
                position = value?.keyPosition(key) ?? position
                value = inner
            }
            let path = (["services", entry.key] + keys).joined(separator: ".")
            findings.error(
                at: position, path: path, error.invalidField == .name ? "\(spec.name): \(reason)" : reason)
        }
    }

    /// Services that are within the limits one by one may exceed the swarm's limits together.
    mutating func checkTotals(of services: [ServiceSpec]) {
        let tasks = services.reduce(0) { sum, spec in
            sum + min(Int(clamping: spec.isJob ? spec.totalCompletions : spec.replicas), SwarmLimit.replicas.maximum)
        }
        let ports = services.reduce(0) { $0 + min($1.endpointSpec?.ports?.count ?? 0, SwarmLimit.servicePorts.maximum) }
        do throws(SwarmError) {
            try SwarmLimit.tasks.check(tasks, was: nil, for: "the stack")
            try SwarmLimit.ports.check(ports, was: nil, for: "the stack")
        } catch {
            findings.error(at: nil, path: "services", Self.words(error))
        }
    }

    /// Two services of one file that want the same port of every node.
    mutating func checkPorts() {
        var holders: [String: (service: String, isHost: Bool)] = [:]
        for service in sorted("services") {
            for (index, port) in (service.value["ports"]?.list ?? []).enumerated() {
                guard let published = port["published"]?.integer, published != 0 else { continue }
                let key = "\(published)/\(port["protocol"]?.string?.lowercased() ?? "tcp")"
                let isHost = port["mode"]?.string?.lowercased() == "host"
                guard let holder = holders[key] else {
                    holders[key] = (service.key, isHost)
                    continue
                }
                // Two host ports meet only where their tasks do.
                guard holder.service != service.key, !(isHost && holder.isHost) else { continue }
                findings.error(
                    at: port.position, path: "services.\(service.key).ports.\(index)",
                    "port \(key) is published by service \(holder.service) already")
            }
        }
    }
}
