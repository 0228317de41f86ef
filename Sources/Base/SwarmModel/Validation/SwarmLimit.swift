package import SwarmCore

/// A stated limit on the size of a request or of the swarm. `Documentation/reference/limits.md` lists them.
package struct SwarmLimit: Sendable {
    package let maximum: Int
    /// What is counted, as the error names it.
    let unit: String
    let remedy: String
    let field: SpecField?

    private init(_ maximum: Int, _ unit: String, _ remedy: String, field: SpecField? = nil) {
        (self.maximum, self.unit, self.remedy, self.field) = (maximum, unit, remedy, field)
    }

    package static let replicas = Self(30_000, "replicas per service", "Use fewer replicas", field: .replicas)
    package static let jobCompletions = Self(30_000, "completions per job", "Split the job")
    package static let jobConcurrency = Self(30_000, "concurrent tasks per job", "Lower --max-concurrent")
    package static let servicePorts = Self(
        16_384, "published ports per service", "Use the host network instead", field: .ports)
    package static let serviceNetworks = Self(256, "networks per service", "Attach fewer networks")
    package static let mounts = Self(1024, "mounts per service", "Mount a common parent directory", field: .mounts)
    package static let serviceSecrets = Self(2048, "secrets per service", "Combine some of them", field: .secrets)
    package static let serviceConfigs = Self(2048, "configs per service", "Combine some of them", field: .configs)
    package static let aliases = Self(4096, "network aliases per service", "Use fewer aliases")
    package static let constraints = Self(1024, "placement constraints per service", "Select the nodes by a label")
    package static let preferences = Self(64, "placement preferences per service", "Spread over fewer labels")
    package static let platforms = Self(256, "platforms per service", "List fewer platforms")
    package static let genericResources = Self(256, "generic resources per service", "Reserve fewer kinds")
    package static let labels = Self(1024, "labels per object", "Remove some labels")
    package static let labelBytes = Self(256 << 10, "bytes of labels per object", "Move large values to a config")
    package static let specBytes = Self(1 << 20, "bytes per specification", "Move large values to a config")
    package static let networkSpecBytes = Self(64 << 10, "bytes per network", "Shorten its labels and options")
    package static let taskDefaultBytes = Self(4 << 10, "bytes of task defaults", "Shorten the log options")
    package static let attachmentBytes = Self(64 << 10, "bytes of names per container", "Use fewer aliases")

    package static let services = Self(10_000, "services per swarm", "Remove unused services")
    package static let networks = Self(4096, "networks per swarm", "Remove unused networks")
    package static let tasks = Self(100_000, "tasks per swarm", "Scale down or remove other services")
    package static let ports = Self(20_000, "published ports per swarm", "Remove unused ports")
    package static let dynamicPorts = Self(
        PortConfig.dynamicRange.count, "automatically numbered ports per swarm", "Specify the published port numbers")
    package static let taskBytes = Self(
        128 << 20, "bytes of task specifications per swarm",
        "Each task holds a copy of its service's specification: shorten it or run fewer tasks")
    package static let fileBytes = Self(
        512 << 20, "bytes of secrets and configs per swarm", "Remove unused secrets and configs")
    package static let resourcePayloadBytes = Self(256 << 10, "bytes per resource", "Make it smaller")
    /// For each kind, so that the records that stacks cause leave room for tokens and policies.
    package static let resources = Self(10_000, "custom resources of one kind", "Remove unused ones")
    package static let resourceBytes = Self(64 << 20, "bytes of custom resources of one kind", "Remove unused ones")

    /// A limit on the number, and not on the total size, so that an existing file can always be replaced.
    package static let persistedFiles = 64
    /// The services that are exported to one peer.
    package static let exports = 1000

    /// Rejects a value above the limit, unless it is no larger than before.
    ///
    /// Objects that were stored before a limit existed can therefore be updated and can shrink in steps.
    package func check<Count: BinaryInteger>(
        _ value: Count, was old: @autoclosure () -> Count?, for subject: String
    ) throws(SwarmError) {
        guard value > maximum, value > old() ?? 0 else { return }
        throw Rejection.invalid("\(subject) exceeds the limit of \(maximum) \(unit): it needs \(value). \(remedy)")
            .at(field)
    }

    package static func checkLabels(
        _ new: [String: String]?, was old: [String: String]?, for subject: String
    ) throws(SwarmError) {
        try labels.check(new?.count ?? 0, was: old?.count, for: subject)
        try labelBytes.check(size(ofLabels: new), was: size(ofLabels: old), for: subject)
    }

    /// The size of the keys and values.
    package static func size(ofLabels labels: [String: String]?) -> Int {
        labels?.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count } ?? 0
    }

    /// The size of a value in the Raft log.
    package static func size(of value: some Encodable) -> Int { (try? Packed.size(of: value)) ?? 0 }
}

extension ServiceSpec {
    /// Checks the limits that concern this service alone. In an update, `old` is the stored specification.
    package func checkLimits(replacing old: ServiceSpec? = nil) throws(SwarmError) {
        let subject = "service \(name)"
        try SwarmLimit.replicas.check(replicas, was: old?.replicas, for: subject)
        try SwarmLimit.jobCompletions.check(totalCompletions, was: old?.totalCompletions, for: subject)
        try SwarmLimit.jobConcurrency.check(maxConcurrent, was: old?.maxConcurrent, for: subject)
        try SwarmLimit.servicePorts.check(
            endpointSpec?.ports?.count ?? 0, was: old?.endpointSpec?.ports?.count, for: subject)
        try SwarmLimit.serviceNetworks.check(attachments.count, was: old?.attachments.count, for: subject)
        try SwarmLimit.checkLabels(labels, was: old?.labels, for: subject)
        try SwarmLimit.checkLabels(
            taskTemplate.containerSpec?.labels, was: old?.taskTemplate.containerSpec?.labels,
            for: "the container of \(subject)")
        try SwarmLimit.specBytes.check(sizeWithoutPorts, was: old?.sizeWithoutPorts, for: subject)
    }

    /// Checks the lengths of the lists, which bound the work of all later checks.
    ///
    /// A stored service may exceed these limits, so only the leader, which knows `old`, can check them.
    package func checkListLimits(replacing old: ServiceSpec?) throws(SwarmError) {
        let lists: [(SwarmLimit, (ServiceSpec) -> Int?)] = [
            (.labels, { $0.labels?.count }), (.serviceNetworks, { $0.attachments.count }),
            (.servicePorts, { $0.endpointSpec?.ports?.count }),
            (.mounts, { $0.taskTemplate.containerSpec?.mounts?.count }),
            (.serviceSecrets, { $0.taskTemplate.containerSpec?.secrets?.count }),
            (.serviceConfigs, { $0.taskTemplate.containerSpec?.configs?.count }),
            (.aliases, { $0.attachments.compactMap(\.aliases?.count).reduce(0, +) }),
            (.constraints, { $0.taskTemplate.placement?.constraints?.count }),
            (.preferences, { $0.taskTemplate.placement?.preferences?.count }),
            (.platforms, { $0.taskTemplate.placement?.platforms?.count }),
            (.genericResources, { $0.taskTemplate.resources?.reservations?.genericResources?.count }),
        ]
        for (limit, count) in lists {
            try limit.check(count(self) ?? 0, was: old.flatMap(count), for: "service \(name)")
        }
    }

    /// Ports have a limit of their own, so only their names count here.
    package var sizeWithoutPorts: Int {
        var rest = self
        rest.endpointSpec = nil
        return (endpointSpec?.ports ?? []).reduce(SwarmLimit.size(of: rest)) { $0 + ($1.name?.utf8.count ?? 0) }
    }
}

extension NetworkSpec {
    /// Every task on a network holds a copy of its specification, so the limit is lower than for other objects.
    package func checkLimits() throws(SwarmError) {
        try SwarmLimit.checkLabels(labels, was: nil, for: "network \(name)")
        try SwarmLimit.networkSpecBytes.check(SwarmLimit.size(of: self), was: nil, for: "network \(name)")
    }
}

extension ClusterSpec {
    package func checkLimits(replacing old: ClusterSpec? = nil) throws(SwarmError) {
        let subject = "the swarm"
        try SwarmLimit.checkLabels(labels, was: old?.labels, for: subject)
        try SwarmLimit.taskDefaultBytes.check(
            SwarmLimit.size(of: taskDefaults), was: SwarmLimit.size(of: old?.taskDefaults), for: subject)
        try SwarmLimit.specBytes.check(SwarmLimit.size(of: self), was: SwarmLimit.size(of: old), for: subject)
    }
}
