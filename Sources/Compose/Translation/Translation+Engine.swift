import SwarmCore
import SwarmModel

/// What an engine would refuse, found before anything is deployed.
extension Translation {
    /// Which key an engine's complaint is about, by words in it; the first that fits.
    private static let places: [(words: String, path: String)] = [
        ("RestartCondition", "deploy.restart_policy.condition"), ("restart-", "deploy.restart_policy"),
        ("update failure action", "deploy.update_config.failure_action"),
        ("update order", "deploy.update_config.order"),
        ("update-", "deploy.update_config"), ("an update config", "deploy.update_config"),
        ("resolution mode", "deploy.endpoint_mode"), ("with dnsrr mode", "deploy.endpoint_mode"),
        ("published ports", "ports"), ("port must be", "ports"), ("protocol value", "ports"),
        ("publish mode", "ports"), ("cpu value", "deploy.resources"), ("memory value", "deploy.resources"),
        ("mount", "volumes"), ("HealthConfig", "healthcheck"), ("stop-grace-period", "stop_grace_period"),
        ("secret references", "secrets"), ("config references", "configs"),
        ("eplicas", "deploy.replicas"), ("concurrent jobs", "deploy.replicas"),
    ]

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
            guard other != nil else { continue }
            findings.warn(
                at: entry.value.keyPosition(key), path: "services.\(entry.key).\(key)",
                "has no effect beside \(path)")
        }
    }

    private static func words(_ error: SwarmError) -> String {
        error.message.replacing("rpc error: code = InvalidArgument desc = ", with: "")
    }

    mutating func checkByEngine(_ spec: NetworkSpec, _ value: Value?, _ path: String) {
        guard !isDocker else { return }
        if let subnet = spec.ipamOptions?.configs?.compactMap(\.subnet).first(where: { $0.contains(":") }) {
            return findings.error(
                at: value?.position, path: path, "\(spec.name): networks are IPv4 only; remove the subnet \(subnet)")
        }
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
            var known = Self.places.first { reason.contains($0.words) }?.path
            if Self.isRollbackAtFault(spec, reason) { known = known?.replacing("update_", with: "rollback_") }
            let keys = (known ?? "").split(separator: ".").map(String.init)
            var position = entry.keyPosition
            var value: Value? = entry.value
            for key in keys {
                guard let inner = value?[key] else { break }
                position = value?.keyPosition(key) ?? position
                value = inner
            }
            let path = (["services", entry.key] + keys).joined(separator: ".")
            findings.error(
                at: position, path: path, reason.hasPrefix("name must") ? "\(spec.name): \(reason)" : reason)
        }
    }

    /// The engine reports a bad `rollback_config` in the words of `update_config`.
    private static func isRollbackAtFault(_ spec: ServiceSpec, _ reason: String) -> Bool {
        var spec = spec
        spec.rollbackConfig = nil
        do throws(SwarmError) {
            try spec.validate()
            return true
        } catch {
            return words(error) != reason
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
