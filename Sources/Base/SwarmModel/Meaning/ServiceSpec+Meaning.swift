extension ServiceSpec {
    /// Whether a change from one spec to the other replaces no task.
    package func hasSameTasks(as other: ServiceSpec) -> Bool {
        taskTemplate.meansSame(as: other.taskTemplate) && endpointSpec.meansSame(as: other.endpointSpec)
            && !options.needsNewTasks(for: other.options)
    }

    package func hasSameNetworks(as other: ServiceSpec) -> Bool {
        attachments.elementsEqual(other.attachments) { $0.meansSame(as: $1) }
    }

    /// Takes the other spec's spelling of the template and of the endpoint, where it means the same.
    package mutating func adoptSpelling(of other: ServiceSpec) {
        if endpointSpec.meansSame(as: other.endpointSpec) { endpointSpec = other.endpointSpec }
        guard taskTemplate.meansSame(apartFromPlacement: other.taskTemplate) else { return }
        let placement = taskTemplate.placement
        taskTemplate = other.taskTemplate
        if !placement.meansSame(as: taskTemplate.placement) { taskTemplate.placement = placement }
    }
}

extension EndpointSpec: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        // Ports that differ only in their names keep their order, in which they get their dynamic numbers.
        let sorted = ports?.map(\.canonical).sorted { $0.sortKey < $1.sortKey }
        return Self(mode: mode.unlessEmpty?.unless("vip"), ports: sorted.unlessEmpty)
    }
}

extension PortConfig: Respellable {
    package var canonical: Self {
        Self(
            name: name.unlessEmpty, proto: effectiveProtocol, targetPort: targetPort?.unless(0),
            publishedPort: publishedPort?.unless(0), publishMode: publishMode.unlessEmpty?.unless("ingress"))
    }

    fileprivate var sortKey: (UInt32, UInt32, String, String) {
        (targetPort ?? 0, publishedPort ?? 0, effectiveProtocol, publishMode ?? "")
    }
}

/// An absent configuration has the parallelism 1, and an empty one has 0, which means all at once.
extension UpdateConfig: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            parallelism: parallelism, delay: delay?.unless(0), failureAction: action.unless("pause"),
            monitor: monitor?.unless(0)?.unless(Self.defaultMonitor), maxFailureRatio: maxFailureRatio,
            order: isStartFirst ? order : nil)
    }
}
