/// A value with parts that a ``Redaction`` hides.
package protocol Redactable {
    mutating func redact(_ redaction: Redaction)
}

extension Redactable {
    package func redacted(_ redaction: Redaction) -> Self {
        var copy = self
        copy.redact(redaction)
        return copy
    }
}

extension Array: Redactable where Element: Redactable {
    package mutating func redact(_ redaction: Redaction) { self = map { $0.redacted(redaction) } }
}

extension Driver: Redactable {
    package mutating func redact(_ redaction: Redaction) { options = options.map(Redaction.options) }

    /// Clients act on the options of a network, so only those that look like credentials are hidden.
    fileprivate mutating func redactCredentials() { options = options.map(Redaction.credentials) }
}

extension Mount: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        volumeOptions?.driverConfig?.redact(redaction)
        if let labels = volumeOptions?.labels { volumeOptions?.labels = redaction.labels(labels) }
    }
}

extension HealthConfig: Redactable {
    package mutating func redact(_ redaction: Redaction) { test = test.map(Redaction.check) }
}

extension ContainerSpec: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        env = env.map(Redaction.environment)
        command = command.map(Redaction.commandLine)
        args = args.map(Redaction.arguments)
        labels = labels.map(redaction.labels)
        healthcheck?.redact(redaction)
        mounts?.redact(redaction)
    }
}

extension NetworkAttachmentConfig: Redactable {
    package mutating func redact(_ redaction: Redaction) { driverOpts = driverOpts.map(Redaction.options) }
}

extension TaskSpec: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        containerSpec?.redact(redaction)
        logDriver?.redact(redaction)
        networks?.redact(redaction)
    }
}

extension ServiceSpec: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        labels = labels.map(redaction.labels)
        taskTemplate.redact(redaction)
        networks?.redact(redaction)
    }
}

extension Service: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        let message = updateStatus?.message.map { Redaction.status($0, of: templates) }
        updateStatus?.message = message
        spec.redact(redaction)
        previousSpec?.redact(redaction)
    }

    /// The versions whose values a message about the service may quote.
    package var templates: [TaskSpec] { [spec, previousSpec].compactMap { $0?.taskTemplate } }
}

extension ServiceRevision: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        message = message.map { [spec] in Redaction.status($0, of: [spec.taskTemplate]) }
        spec.redact(redaction)
    }
}

extension NetworkSpec: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        labels = labels.map(redaction.labels)
        driverConfiguration?.redactCredentials()
        ipamOptions?.driver?.redactCredentials()
    }
}

extension Network: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        spec.redact(redaction)
        driverState?.redactCredentials()
        ipam?.driver?.redactCredentials()
    }
}

extension AttachedNetwork: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        spec.redact(redaction)
        driverState?.redactCredentials()
        ipamOptions?.driver?.redactCredentials()
    }
}

extension SecretSpec: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        labels = labels.map(redaction.labels)
        driver?.redact(redaction)
    }
}

extension Secret: Redactable {
    package mutating func redact(_ redaction: Redaction) { spec.redact(redaction) }
}

extension ConfigSpec: Redactable {
    /// The data stays, because a plan gives its size.
    package mutating func redact(_ redaction: Redaction) { labels = labels.map(redaction.labels) }
}

extension Config: Redactable {
    package mutating func redact(_ redaction: Redaction) {
        spec.redact(redaction)
        spec.data = nil
    }
}

extension Cluster: Redactable {
    package mutating func redact(_ redaction: Redaction) { spec.taskDefaults?.logDriver?.redact(redaction) }
}
