package import SwarmCore

/// What a user asked for.
package struct ServiceSpec: Sendable, Hashable, Codable, CustomReflectable {
    package var name: String { get { fields.name } _modify { yield &fields.name } }
    package var labels: [String: String]? { get { fields.labels } _modify { yield &fields.labels } }
    package var taskTemplate: TaskSpec { get { fields.taskTemplate } _modify { yield &fields.taskTemplate } }
    package var mode: ServiceMode { get { fields.mode } _modify { yield &fields.mode } }
    package var updateConfig: UpdateConfig? { get { fields.updateConfig } _modify { yield &fields.updateConfig } }
    package var rollbackConfig: UpdateConfig? { get { fields.rollbackConfig } _modify { yield &fields.rollbackConfig } }
    /// Deprecated in Docker; used when the template names none.
    package var networks: [NetworkAttachmentConfig]? { get { fields.networks } _modify { yield &fields.networks } }
    package var endpointSpec: EndpointSpec? { get { fields.endpointSpec } _modify { yield &fields.endpointSpec } }

    package init(
        name: String = "", labels: [String: String]? = nil, taskTemplate: TaskSpec = TaskSpec(),
        mode: ServiceMode = ServiceMode(), updateConfig: UpdateConfig? = nil,
        rollbackConfig: UpdateConfig? = nil, networks: [NetworkAttachmentConfig]? = nil,
        endpointSpec: EndpointSpec? = nil
    ) {
        fields = Fields(
            name: name, labels: labels, taskTemplate: taskTemplate, mode: mode, updateConfig: updateConfig,
            rollbackConfig: rollbackConfig, networks: networks, endpointSpec: endpointSpec)
    }

    @CopyOnWrite private var fields: Fields

    private struct Fields: Sendable, Hashable, Codable {
        var name: String
        var labels: [String: String]?
        var taskTemplate: TaskSpec
        var mode: ServiceMode
        var updateConfig: UpdateConfig?
        var rollbackConfig: UpdateConfig?
        var networks: [NetworkAttachmentConfig]?
        var endpointSpec: EndpointSpec?

        enum CodingKeys: String, CodingKey {
            case name = "Name", labels = "Labels", taskTemplate = "TaskTemplate", mode = "Mode",
                updateConfig = "UpdateConfig", rollbackConfig = "RollbackConfig", networks = "Networks",
                endpointSpec = "EndpointSpec"
        }
    }

    package init(from decoder: any Decoder) throws { fields = try Fields(from: decoder) }
    package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
    package var customMirror: Mirror { Mirror(reflecting: fields) }
}

/// Exactly one mode; all absent means one replica.
package struct ServiceMode: Sendable, Hashable, Codable {
    package var replicated: ReplicatedMode?
    package var global: GlobalMode?
    package var replicatedJob: ReplicatedJobMode?
    package var globalJob: GlobalMode?

    package init(
        replicated: ReplicatedMode? = nil, global: GlobalMode? = nil,
        replicatedJob: ReplicatedJobMode? = nil, globalJob: GlobalMode? = nil
    ) {
        self.replicated = replicated
        self.global = global
        self.replicatedJob = replicatedJob
        self.globalJob = globalJob
    }

    enum CodingKeys: String, CodingKey {
        case replicated = "Replicated", global = "Global", replicatedJob = "ReplicatedJob",
            globalJob = "GlobalJob"
    }
}

/// A fixed number of tasks.
package struct ReplicatedMode: Sendable, Hashable, Codable {
    /// 1 when absent.
    package var replicas: UInt64?

    package init(replicas: UInt64? = nil) {
        self.replicas = replicas
    }

    enum CodingKeys: String, CodingKey {
        case replicas = "Replicas"
    }
}

/// One task on each eligible node.
package struct GlobalMode: Sendable, Hashable, Codable {
    package init() {}
}

/// Tasks that run to completion.
package struct ReplicatedJobMode: Sendable, Hashable, Codable {
    package var maxConcurrent: UInt64?
    package var totalCompletions: UInt64?

    package init(maxConcurrent: UInt64? = nil, totalCompletions: UInt64? = nil) {
        self.maxConcurrent = maxConcurrent
        self.totalCompletions = totalCompletions
    }

    enum CodingKeys: String, CodingKey {
        case maxConcurrent = "MaxConcurrent", totalCompletions = "TotalCompletions"
    }
}

/// How a rolling update or rollback goes.
package struct UpdateConfig: Sendable, Hashable, Codable {
    /// 0 means all at once.
    package var parallelism: UInt64
    /// Nanoseconds between batches.
    package var delay: Int64?
    /// `pause` (default), `continue`, `rollback`.
    package var failureAction: String?
    /// Nanoseconds; 5 s by default.
    package var monitor: Int64?
    package var maxFailureRatio: Double
    /// `stop-first` (default) or `start-first`.
    package var order: String?

    package init(
        parallelism: UInt64 = 1, delay: Int64? = nil, failureAction: String? = nil,
        monitor: Int64? = nil, maxFailureRatio: Double = 0, order: String? = nil
    ) {
        self.parallelism = parallelism
        self.delay = delay
        self.failureAction = failureAction
        self.monitor = monitor
        self.maxFailureRatio = maxFailureRatio
        self.order = order
    }

    enum CodingKeys: String, CodingKey {
        case parallelism = "Parallelism", delay = "Delay", failureAction = "FailureAction",
            monitor = "Monitor", maxFailureRatio = "MaxFailureRatio", order = "Order"
    }
}

/// How a service is reached.
package struct EndpointSpec: Sendable, Hashable, Codable {
    /// `vip` (default) or `dnsrr`.
    package var mode: String?
    package var ports: [PortConfig]?

    package init(mode: String? = nil, ports: [PortConfig]? = nil) {
        self.mode = mode
        self.ports = ports
    }

    enum CodingKeys: String, CodingKey {
        case mode = "Mode", ports = "Ports"
    }
}

/// A published port.
package struct PortConfig: Sendable, Hashable, Codable {
    package var name: String?
    /// `tcp` (default), `udp`, `sctp`.
    package var proto: String?
    package var targetPort: UInt32?
    /// 0 or absent: chosen from 30000-32767.
    package var publishedPort: UInt32?
    /// `ingress` (default) or `host`.
    package var publishMode: String?

    package init(
        name: String? = nil, proto: String? = nil, targetPort: UInt32? = nil,
        publishedPort: UInt32? = nil, publishMode: String? = nil
    ) {
        self.name = name
        self.proto = proto
        self.targetPort = targetPort
        self.publishedPort = publishedPort
        self.publishMode = publishMode
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name", proto = "Protocol", targetPort = "TargetPort",
            publishedPort = "PublishedPort", publishMode = "PublishMode"
    }
}

/// A service's address on one network.
package struct EndpointVirtualIP: Sendable, Hashable, Codable {
    package var networkID: ObjectID?
    /// With the network's prefix length.
    package var addr: IPv4Subnet?

    package init(networkID: ObjectID? = nil, addr: IPv4Subnet? = nil) {
        self.networkID = networkID
        self.addr = addr
    }

    enum CodingKeys: String, CodingKey {
        case networkID = "NetworkID", addr = "Addr"
    }
}

/// How a service is reached, as allocated.
package struct Endpoint: Sendable, Hashable, Codable {
    package var spec: EndpointSpec
    package var ports: [PortConfig]?
    package var virtualIPs: [EndpointVirtualIP]?

    package init(
        spec: EndpointSpec = EndpointSpec(), ports: [PortConfig]? = nil,
        virtualIPs: [EndpointVirtualIP]? = nil
    ) {
        self.spec = spec
        self.ports = ports
        self.virtualIPs = virtualIPs
    }

    enum CodingKeys: String, CodingKey {
        case spec = "Spec", ports = "Ports", virtualIPs = "VirtualIPs"
    }
}

/// How far the latest update or rollback got.
package struct UpdateStatus: Sendable, Hashable, Codable {
    /// updating, paused, completed, rollback_started, rollback_paused, rollback_completed.
    package var state: String?
    package var startedAt: Timestamp?
    package var completedAt: Timestamp?
    package var message: String?
    /// Why a missed deadline or a failed canary started this rollback. Clients see it only as part of the message.
    package var cause: String?
    /// Use ``reason``.
    package var storedReason: StatusReason?
    package var reasonDigest: UInt32?

    package init(
        state: String? = nil, startedAt: Timestamp? = nil, completedAt: Timestamp? = nil,
        message: String? = nil
    ) {
        self.state = state
        self.startedAt = startedAt
        self.completedAt = completedAt
        self.message = message
    }

    enum CodingKeys: String, CodingKey {
        case state = "State", startedAt = "StartedAt", completedAt = "CompletedAt", message = "Message",
            cause = "Cause", storedReason = "Reason", reasonDigest = "ReasonDigest"
    }
}

/// Counts that lists show; computed when asked for, never stored.
package struct ServiceStatus: Sendable, Hashable, Codable {
    package var runningTasks: UInt64
    package var desiredTasks: UInt64
    package var completedTasks: UInt64
    package var verdict: ServiceVerdict?

    package init(runningTasks: UInt64, desiredTasks: UInt64, completedTasks: UInt64) {
        self.runningTasks = runningTasks
        self.desiredTasks = desiredTasks
        self.completedTasks = completedTasks
    }

    enum CodingKeys: String, CodingKey {
        case runningTasks = "RunningTasks", desiredTasks = "DesiredTasks",
            completedTasks = "CompletedTasks", verdict = "Verdict"
    }
}

/// Which round of a job this is.
package struct JobStatus: Sendable, Hashable, Codable {
    package var jobIteration: ObjectVersion
    package var lastExecution: Timestamp?

    package init(jobIteration: ObjectVersion, lastExecution: Timestamp? = nil) {
        self.jobIteration = jobIteration
        self.lastExecution = lastExecution
    }

    enum CodingKeys: String, CodingKey {
        case jobIteration = "JobIteration", lastExecution = "LastExecution"
    }
}

/// A service: the unit of deployment.
package struct Service: Sendable, Codable, Equatable, SwarmObject, CustomReflectable {
    package var id: ObjectID { get { fields.id } _modify { yield &fields.id } }
    package var version: ObjectVersion { get { fields.version } _modify { yield &fields.version } }
    package var createdAt: Timestamp { get { fields.createdAt } _modify { yield &fields.createdAt } }
    package var updatedAt: Timestamp { get { fields.updatedAt } _modify { yield &fields.updatedAt } }
    package var unknownFields: UnknownFields { get { fields.unknownFields } _modify { yield &fields.unknownFields } }
    package var spec: ServiceSpec { get { fields.spec } _modify { yield &fields.spec } }
    package var previousSpec: ServiceSpec? { get { fields.previousSpec } _modify { yield &fields.previousSpec } }
    package var endpoint: Endpoint { get { fields.endpoint } _modify { yield &fields.endpoint } }
    package var updateStatus: UpdateStatus? { get { fields.updateStatus } _modify { yield &fields.updateStatus } }
    package var serviceStatus: ServiceStatus? { get { fields.serviceStatus } _modify { yield &fields.serviceStatus } }
    package var jobStatus: JobStatus? { get { fields.jobStatus } _modify { yield &fields.jobStatus } }
    /// The version that last changed the task template; ours, hidden from clients.
    package var specVersion: ObjectVersion? { get { fields.specVersion } _modify { yield &fields.specVersion } }
    package var previousSpecVersion: ObjectVersion? {
        get { fields.previousSpecVersion } _modify { yield &fields.previousSpecVersion }
    }
    /// The registry credential for the image, as `X-Registry-Auth` carried it; ours, hidden from clients.
    package var registryAuth: String? { get { fields.registryAuth } _modify { yield &fields.registryAuth } }
    /// The one that went with the previous spec; ours, hidden from clients.
    package var previousRegistryAuth: String? {
        get { fields.previousRegistryAuth } _modify { yield &fields.previousRegistryAuth }
    }
    /// When the faults of the `fault.*` labels end.
    package var faultExpiry: Timestamp? { get { fields.faultExpiry } _modify { yield &fields.faultExpiry } }
    package var canary: CanaryProgress? { get { fields.canary } _modify { yield &fields.canary } }
    package var pendingRelease: PendingRelease? {
        get { fields.pendingRelease } _modify { yield &fields.pendingRelease }
    }
    /// A `RevisionLog`. It stays packed, because most readers of a service do not need it.
    package var revisionLog: PackedValue? { get { fields.revisionLog } _modify { yield &fields.revisionLog } }
    /// The `RunLog` of a scheduled job, which also stays packed.
    package var runLog: PackedValue? { get { fields.runLog } _modify { yield &fields.runLog } }
    /// The autoscaler's latest changes of the replicas, oldest first.
    package var scalingDecisions: [ScalingDecision]? {
        get { fields.scalingDecisions } _modify { yield &fields.scalingDecisions }
    }
    package var quarantine: Quarantine? { get { fields.quarantine } _modify { yield &fields.quarantine } }
    package var placementState: PlacementState? {
        get { fields.placementState } _modify { yield &fields.placementState }
    }
    /// Set by admission at each update, and copied into new tasks.
    package var volumeRule: VolumeRule? { get { fields.volumeRule } _modify { yield &fields.volumeRule } }
    /// Set by admission once a limited caller has written the service, and copied into new tasks.
    package var imageRule: ImageRule? { get { fields.imageRule } _modify { yield &fields.imageRule } }
    /// The author of the first revision, which needs no ``revisionLog``.
    package var creator: String? { get { fields.creator } _modify { yield &fields.creator } }
    /// True if admission has found the level `restricted` in force. New tasks then run with `no_new_privs`.
    package var isRestricted: Bool? { get { fields.isRestricted } _modify { yield &fields.isRestricted } }
    /// Counts the rotations of its secrets. Tasks from before the last one are outdated, whatever the spec says.
    package var secretGeneration: UInt64? { get { fields.secretGeneration } _modify { yield &fields.secretGeneration } }
    /// True if a rotation, and no change of the spec, started the latest update.
    package var isRotationUpdate: Bool? { get { fields.isRotationUpdate } _modify { yield &fields.isRotationUpdate } }
    /// Its tasks have `ingress` as their last interface, unless this is nil or lists exactly their networks.
    package var ingressFirstNetworks: [String]? {
        get { fields.ingressFirstNetworks } _modify { yield &fields.ingressFirstNetworks }
    }
    package var imposedRules: ImposedRules? { get { fields.imposedRules } _modify { yield &fields.imposedRules } }
    /// It is nil unless the service has several tasks, and a named local volume that they all mount.
    package var volumeSharing: VolumeSharing? { get { fields.volumeSharing } _modify { yield &fields.volumeSharing } }
    /// What has set the protections of the spec, and of the previous spec.
    package var protectionSources: ProtectionSources? {
        get { fields.protectionSources } _modify { yield &fields.protectionSources }
    }
    var previousProtectionSources: ProtectionSources? {
        get { fields.previousProtectionSources } _modify { yield &fields.previousProtectionSources }
    }

    package init(
        id: ObjectID, version: ObjectVersion = ObjectVersion(), createdAt: Timestamp = .zero,
        updatedAt: Timestamp = .zero, spec: ServiceSpec = ServiceSpec(),
        previousSpec: ServiceSpec? = nil, endpoint: Endpoint = Endpoint(),
        updateStatus: UpdateStatus? = nil, serviceStatus: ServiceStatus? = nil,
        jobStatus: JobStatus? = nil, specVersion: ObjectVersion? = nil,
        previousSpecVersion: ObjectVersion? = nil, registryAuth: String? = nil
    ) {
        fields = Fields(
            id: id, version: version, createdAt: createdAt, updatedAt: updatedAt, spec: spec,
            previousSpec: previousSpec, endpoint: endpoint, updateStatus: updateStatus, serviceStatus: serviceStatus,
            jobStatus: jobStatus, specVersion: specVersion, previousSpecVersion: previousSpecVersion,
            registryAuth: registryAuth)
    }

    package var uniqueName: String? { spec.name }

    /// The file is also kept for the spec that a rollback restores.
    package var keepsPersistedFile: Bool { spec.options.persistFile != nil || previousSpec?.options.persistFile != nil }

    @CopyOnWrite private var fields: Fields

    private struct Fields: Sendable, Equatable, Codable {
        var id: ObjectID
        var version: ObjectVersion
        var createdAt: Timestamp
        var updatedAt: Timestamp
        var unknownFields: UnknownFields = UnknownFields()
        var spec: ServiceSpec
        var previousSpec: ServiceSpec?
        var endpoint: Endpoint
        var updateStatus: UpdateStatus?
        var serviceStatus: ServiceStatus?
        var jobStatus: JobStatus?
        var specVersion: ObjectVersion?
        var previousSpecVersion: ObjectVersion?
        var registryAuth: String?
        var previousRegistryAuth: String?
        var faultExpiry: Timestamp?
        var canary: CanaryProgress?
        var revisionLog: PackedValue?
        var runLog: PackedValue?
        var scalingDecisions: [ScalingDecision]?
        var quarantine: Quarantine?
        var placementState: PlacementState?
        var volumeRule: VolumeRule?
        var imageRule: ImageRule?
        var creator: String?
        var isRestricted: Bool?
        var secretGeneration: UInt64?
        var isRotationUpdate: Bool?
        var ingressFirstNetworks: [String]?
        var imposedRules: ImposedRules?
        var volumeSharing: VolumeSharing?
        var protectionSources: ProtectionSources?
        var previousProtectionSources: ProtectionSources?
        var pendingRelease: PendingRelease?

        enum CodingKeys: String, CodingKey {
            case id = "ID", version = "Version", createdAt = "CreatedAt", updatedAt = "UpdatedAt", spec = "Spec",
                previousSpec = "PreviousSpec", endpoint = "Endpoint", updateStatus = "UpdateStatus",
                serviceStatus = "ServiceStatus", jobStatus = "JobStatus", specVersion = "SpecVersion",
                previousSpecVersion = "PreviousSpecVersion", registryAuth = "RegistryAuth",
                previousRegistryAuth = "PreviousRegistryAuth", faultExpiry = "FaultExpiry", canary = "Canary",
                revisionLog = "RevisionLog", quarantine = "Quarantine", runLog = "RunLog",
                placementState = "PlacementState", scalingDecisions = "ScalingDecisions", volumeRule = "VolumeRule",
                isRestricted = "Restricted", imageRule = "ImageRule", creator = "Creator",
                secretGeneration = "SecretGeneration", isRotationUpdate = "RotationUpdate",
                ingressFirstNetworks = "IngressFirstNetworks", imposedRules = "ImposedRules",
                volumeSharing = "VolumeSharing", protectionSources = "ProtectionSources",
                previousProtectionSources = "PreviousProtectionSources", pendingRelease = "PendingRelease"
        }
    }

    package init(from decoder: any Decoder) throws { fields = try Fields(from: decoder) }
    package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
    package var customMirror: Mirror { Mirror(reflecting: fields) }
}
