/// How long each step between a task's withdrawal and its stop signal may take.
package struct DrainSettings: Sendable, Equatable {
    /// The leader waits this long for nodes to confirm a change of their routes.
    package static let confirmationTimeout: Duration = .seconds(30)
    /// A task's node waits this long for the leader's result, which leaves time for an election.
    package static let leaderTimeout: Duration = .seconds(45)
    /// Replaces the confirmation of a node that is too old to send one.
    package static let fallbackDelay: Duration = .milliseconds(250)
    /// The time for which clients may cache a task's address from DNS.
    package static let roundRobinMinimum: Duration = .seconds(5)
    /// The default ``timeout`` of a primary, and of a task that stops for its volume. All of it is downtime, and pools
    /// never close.
    package static let volumeTimeout: Duration = .seconds(2)

    /// The wait after the confirmation, whatever connections are open.
    package var minimum: Duration
    /// The longest wait for open connections, after ``minimum``.
    package var timeout: Duration
    package var preStop: String?
    /// Zero if there is no command.
    package var preStopTimeout: Duration

    package init(_ task: SwarmTask) {
        let options: ServiceOptions = task.options
        let grace: Duration = (task.spec.containerSpec ?? ContainerSpec()).effectiveStopGracePeriod
        let isRoundRobin: Bool = task.endpoint?.spec.mode == "dnsrr" && task.networksAttachments?.isEmpty == false
        minimum = options.drainMin ?? (isRoundRobin ? Self.roundRobinMinimum : .zero)
        let isDowntime: Bool = task.stopsForVolume == true || task.status.claimsPrimary
        timeout = options.drainTimeout ?? (isDowntime ? min(grace, Self.volumeTimeout) : grace)
        preStop = options.drainPreStop
        preStopTimeout = preStop == nil ? .zero : max(grace, .seconds(1))
    }
}

extension SwarmTask {
    /// The task's networks on which other nodes can reach it.
    package var sharedNetworks: [AttachedNetwork] {
        (networksAttachments ?? []).map(\.network).filter { $0.spec.leadsToOtherNodes }
    }

    /// The longest time from the request to stop the task until it is killed.
    package var longestStop: Duration {
        let drain: DrainSettings = DrainSettings(self)
        let confirmation: Duration = sharedNetworks.isEmpty && partnerID == nil ? .zero : DrainSettings.leaderTimeout
        let grace: Duration = spec.containerSpec?.effectiveStopGracePeriod ?? .zero
        let others: Duration = (sidecars ?? []).reduce(.zero) { $0 + .nanoseconds($1.stopTime) }
        return confirmation + drain.minimum + drain.timeout + drain.preStopTimeout + grace + others
    }
}
