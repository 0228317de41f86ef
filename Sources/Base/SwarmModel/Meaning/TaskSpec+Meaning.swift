extension TaskSpec: Respellable {
    package var canonical: TaskSpec {
        TaskSpec(
            containerSpec: containerSpec?.canonical, networkAttachmentSpec: networkAttachmentSpec,
            resources: resources.canonical, restartPolicy: restartPolicy.canonical, placement: placement.canonical,
            // The order of the networks is that of the interfaces, and chooses the default route.
            networks: networks.unlessEmpty?.map(\.canonical),
            // Even an empty driver replaces the swarm's default.
            logDriver: logDriver?.canonical, forceUpdate: forceUpdate?.unless(0),
            runtime: runtime.unlessEmpty?.unless("container"))
    }

    /// The planner asks this for every task of an update, so the commonest changes are found without sorting.
    package func meansSame(as other: TaskSpec) -> Bool {
        if self == other { return true }
        guard forceUpdate ?? 0 == other.forceUpdate ?? 0, hasSameImage(as: other) else { return false }
        return canonical == other.canonical
    }

    package func meansSame(apartFromPlacement other: TaskSpec) -> Bool {
        var moved = self
        if placement != other.placement { moved.placement = other.placement }
        return moved.meansSame(as: other)
    }

    package func hasSameImage(as other: TaskSpec) -> Bool {
        containerSpec?.image == other.containerSpec?.image
            || containerSpec?.canonicalImage == other.containerSpec?.canonicalImage
    }

    package func hasSameMounts(as other: TaskSpec) -> Bool {
        containerSpec?.mounts == other.containerSpec?.mounts
            || containerSpec?.canonicalMounts == other.containerSpec?.canonicalMounts
    }
}

extension ResourceRequirements: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self { Self(limits: limits.canonical, reservations: reservations.canonical) }
}

extension ResourceLimit: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(nanoCPUs: nanoCPUs?.unless(0), memoryBytes: memoryBytes?.unless(0), pids: pids?.unless(0))
    }
}

extension Resources: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            nanoCPUs: nanoCPUs?.unless(0), memoryBytes: memoryBytes?.unless(0),
            genericResources: genericResources?.ordered { $0.discrete?.kind ?? $0.named?.kind ?? "" })
    }
}

extension RestartPolicy: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        Self(
            condition: condition.unlessEmpty?.unless("any"), delay: delay?.unless(Self.defaultDelay),
            maxAttempts: maxAttempts?.unless(0), window: window?.unless(0))
    }
}

extension Placement: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self {
        let conditions = constraints?.map { text in
            (try? PlacementConstraint(text)).map { $0.key + ($0.isEqual ? "==" : "!=") + $0.value } ?? text
        }
        let systems = Set((platforms ?? []).map(\.canonical))
        // Earlier preferences outrank later ones.
        return Self(
            constraints: conditions?.asSet, preferences: preferences.unlessEmpty, maxReplicas: maxReplicas?.unless(0),
            platforms: Array(systems).ordered { "\($0.os ?? "")/\($0.architecture ?? "")" })
    }
}

extension Platform: Respellable {
    package var canonical: Self {
        Self(architecture: architecture.unlessEmpty.map(Self.normalized), os: os.unlessEmpty?.lowercased())
    }
}

extension NetworkAttachmentConfig: Respellable {
    package var canonical: Self {
        Self(target: target.unlessEmpty, aliases: aliases?.asSet, driverOpts: driverOpts.unlessEmpty)
    }
}

extension Driver: Omissible {
    package static var blank: Self { Self() }
    package var canonical: Self { Self(name: name.unlessEmpty, options: options.unlessEmpty) }
}
