/// Marks a service whose spec gets no task until its `release.command` has succeeded.
///
/// Until then, ``Service/previousSpec`` is the stable version. A service without one has no tasks.
package struct PendingRelease: Sendable, Equatable, Codable {
    /// The job that runs the command. It is nil until the leader has created one, and after a failure.
    package var jobID: ObjectID?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case jobID = "JobID"
    }
}

extension ServiceSpec {
    package static let releaseCommandLabel: String = ServiceOptionTable.prefix + "release.command"

    /// Whether this is the job in which the leader runs a service's release command.
    package var isReleaseJob: Bool { isOneOff && hasReleaseCommand }

    package var hasReleaseCommand: Bool { labels?[Self.releaseCommandLabel] != nil }

    /// Two names with one digest, as a stack's builds of one folder have, are the same image.
    package func hasSameImage(as other: ServiceSpec) -> Bool {
        let images: [String?] = [self, other].map(\.taskTemplate.containerSpec?.canonicalImage)
        let digests: [String?] = images.map { $0.flatMap { ImageReference($0)?.digest } }
        return images[0] == images[1] || digests[0] != nil && digests[0] == digests[1]
    }

    /// Marks the request that carries this spec as one for which the command does not run.
    package mutating func skipReleaseCommand() {
        if hasReleaseCommand { labels?[ServiceOptionTable.prefix + "do"] = ServiceAction.skipRelease.rawValue }
    }
}

extension SwarmTask {
    /// Whether the task is that of a release job.
    package var runsReleaseCommand: Bool {
        serviceLabels?[ServiceSpec.runOfLabel] != nil && serviceLabels?[ServiceSpec.releaseCommandLabel] != nil
    }

    /// Whether its container starts only once the client of `service run` has attached.
    package var awaitsClient: Bool { serviceLabels?[ServiceSpec.runOfLabel] != nil && !runsReleaseCommand }
}

extension TaskSpec {
    /// Whether both run the same program with the same settings, so that a release command has nothing new to do.
    package func isSameRelease(as other: TaskSpec) -> Bool { release == other.release }

    private var release: ContainerSpec? {
        var container: ContainerSpec? = containerSpec
        container?.labels = nil
        container?.healthcheck = nil
        container?.stopSignal = nil
        container?.stopGracePeriod = nil
        return container?.canonical
    }
}

extension UpdateStatus {
    /// Whether the command has failed for a service without an earlier version. Any update runs it again.
    package var awaitsReleaseRetry: Bool { state == "paused" && reason == .releaseCommandFailed }
}
