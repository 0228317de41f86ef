import EngineHTTP
import Ports
import Reports
import SwarmModel
import SwarmNode

/// Hides values that often hold passwords from callers without the right `environment`. Their names stay.
///
/// Only viewers lack that right, so no client can write a redacted spec back.
enum Redaction {
    static let placeholder = "<redacted>"

    static func environment(_ entries: [String]) -> [String] {
        entries.map { entry in
            // By bytes: a combining mark after "=" would make the two one character.
            let name = entry.utf8.prefix { $0 != UInt8(ascii: "=") }
            guard name.count < entry.utf8.count else { return entry }
            return String(decoding: name, as: UTF8.self) + "=" + placeholder
        }
    }

    static func options(_ options: [String: String]) -> [String: String] { options.mapValues { _ in placeholder } }
}

/// A value with parts that need the right `environment`.
protocol Redactable {
    mutating func redact()
}

extension Redactable {
    var redacted: Self {
        var copy = self
        copy.redact()
        return copy
    }

    func shown(to principal: Principal) -> Self { principal.seesValues ? self : redacted }
}

extension Principal {
    var seesValues: Bool { has(.environment) }
}

extension Array: Redactable where Element: Redactable {
    mutating func redact() { self = map(\.redacted) }
}

extension Driver: Redactable {
    mutating func redact() { options = options.map(Redaction.options) }
}

extension Mount: Redactable {
    mutating func redact() { volumeOptions?.driverConfig?.redact() }
}

extension ContainerSpec: Redactable {
    mutating func redact() {
        env = env.map(Redaction.environment)
        mounts?.redact()
    }
}

extension TaskSpec: Redactable {
    mutating func redact() {
        containerSpec?.redact()
        logDriver?.redact()
    }
}

extension Service: Redactable {
    mutating func redact() {
        spec.taskTemplate.redact()
        previousSpec?.taskTemplate.redact()
        if let message = updateStatus?.message { updateStatus?.message = ProbeOutput.removed(from: message) }
    }
}

extension ServiceRevision: Redactable {
    mutating func redact() {
        spec.taskTemplate.redact()
        message = message.map { ProbeOutput.removed(from: $0) }
    }
}

extension Config: Redactable {
    mutating func redact() { spec.data = nil }
}

extension Secret: Redactable {
    mutating func redact() { spec.driver?.redact() }
}

extension Cluster: Redactable {
    mutating func redact() { spec.taskDefaults?.logDriver?.redact() }
}

extension ContainerInfo: Redactable {
    mutating func redact() {
        environment = Redaction.environment(environment)
        // A health check's output is as sensitive as a log.
        for index in healthChecks.indices { healthChecks[index].output = Redaction.placeholder }
        request?.redact()
    }
}

extension ContainerRequest: Redactable {
    mutating func redact() {
        spec.redact()
        logOptions = Redaction.options(logOptions)
        standalone?.mounts?.redact()
    }
}

extension ImageInfo: Redactable {
    mutating func redact() { configuration.env = configuration.env.map(Redaction.environment) }
}

extension VolumeInfo: Redactable {
    mutating func redact() { options = Redaction.options(options) }
}

extension SwarmEvent: Redactable {
    /// `exec_create: mysql -pSECRET` becomes `exec_create`. A backup's error may quote its command's output.
    mutating func redact() {
        if action.hasPrefix("exec_") { action = String(action.prefix { $0 != ":" }) }
        if type == "volume", action == "backup" { attributes["error"] = nil }
    }
}
