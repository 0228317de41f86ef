package import SwarmCore

/// The container behind a task.
package struct ContainerStatus: Sendable, Hashable, Codable {
    package var containerID: String?
    package var pid: Int?
    package var exitCode: Int?

    package init(containerID: String? = nil, pid: Int? = nil, exitCode: Int? = nil) {
        self.containerID = containerID
        self.pid = pid
        self.exitCode = exitCode
    }

    enum CodingKeys: String, CodingKey {
        case containerID = "ContainerID", pid = "PID", exitCode = "ExitCode"
    }
}

/// Host-mode ports of a task.
package struct PortStatus: Sendable, Hashable, Codable {
    package var ports: [PortConfig]?

    package init(ports: [PortConfig]? = nil) {
        self.ports = ports
    }

    enum CodingKeys: String, CodingKey {
        case ports = "Ports"
    }
}

/// What was last observed of a task; written by its agent once assigned.
package struct TaskStatus: Sendable, Hashable, Codable {
    package var timestamp: Timestamp
    package var state: TaskState
    package var message: String?
    package var err: String?
    package var containerStatus: ContainerStatus?
    package var portStatus: PortStatus
    /// True while a running task's readiness probe fails.
    package var isNotReady: Bool?
    /// True if the task ended with its node, as in a reboot, and not by its own fault.
    package var isInterrupted: Bool?
    /// True once the task has passed a health check, which may be its image's.
    package var isChecked: Bool?
    /// Nil if the task has no port to check, or its node cannot see its sockets.
    package var listeners: Listeners?
    /// The paths at which a `VOLUME` of the image has given the task an anonymous volume.
    package var imageVolumes: [String]?
    /// Use ``reason``.
    package var storedReason: StatusReason?
    package var reasonDigest: UInt32?
    /// Nil until the task's `primary.*` probe has had a result.
    package var roleReport: RoleReport?
    /// The task's ``TaskRole``, for clients. It is never stored.
    package var shownRole: String?

    package init(
        timestamp: Timestamp = .zero, state: TaskState = .new, message: String? = nil,
        err: String? = nil, containerStatus: ContainerStatus? = nil,
        portStatus: PortStatus = PortStatus()
    ) {
        self.timestamp = timestamp
        self.state = state
        self.message = message
        self.err = err
        self.containerStatus = containerStatus
        self.portStatus = portStatus
    }

    /// What ``err`` says of a task that still runs although its health check has failed.
    package static let unhealthy = "unhealthy container"
    /// How ``err`` begins while a node holds a prepared task back for another writer of its storage.
    package static let storageWaitPrefix = "waiting for "
    package var awaitsStorage: Bool { state == .ready && reason == .awaitsStorage }
    /// Whether the task runs, but only until its container has stopped.
    package var isWithdrawn: Bool { state == .running && err != nil && reason == .unhealthy }

    /// Nil while a starting task has a container, but no process yet.
    package var startedContainer: ContainerStatus? {
        state == .starting && containerStatus?.pid ?? 0 == 0 ? nil : containerStatus
    }

    /// Whether the task was taken from a node that no longer suits it, which is no failure of its own.
    package var isNodeUnsuitable: Bool { err != nil && reason == .nodeUnsuitable }
    /// Whether its node rejected the task for the node's own condition, and the leader tries another node.
    package var isRedirected: Bool { isInterrupted == true && state == .rejected && containerStatus == nil }

    enum CodingKeys: String, CodingKey {
        case timestamp = "Timestamp", state = "State", message = "Message", err = "Err",
            containerStatus = "ContainerStatus", portStatus = "PortStatus", isNotReady = "NotReady",
            isInterrupted = "Interrupted", isChecked = "Checked", listeners = "Listeners", storedReason = "Reason",
            reasonDigest = "ReasonDigest", imageVolumes = "ImageVolumes", roleReport = "RoleReport", shownRole = "Role"
    }
}

/// The part of a network that a task's attachment shows.
package struct AttachedNetwork: Sendable, Hashable, Codable {
    package var id: ObjectID
    package var version: ObjectVersion
    package var createdAt: Timestamp
    package var updatedAt: Timestamp
    package var spec: NetworkSpec
    package var driverState: Driver?
    package var ipamOptions: IPAM?

    package init(
        id: ObjectID, version: ObjectVersion = ObjectVersion(), createdAt: Timestamp = .zero,
        updatedAt: Timestamp = .zero, spec: NetworkSpec = NetworkSpec(), driverState: Driver? = nil,
        ipamOptions: IPAM? = nil
    ) {
        self.id = id
        self.version = version
        self.createdAt = createdAt
        self.updatedAt = updatedAt
        self.spec = spec
        self.driverState = driverState
        self.ipamOptions = ipamOptions
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID", version = "Version", createdAt = "CreatedAt", updatedAt = "UpdatedAt",
            spec = "Spec", driverState = "DriverState", ipamOptions = "IPAMOptions"
    }
}

/// A task's address on one network.
package struct NetworkAttachment: Sendable, Hashable, Codable {
    package var network: AttachedNetwork
    package var addresses: [IPv4Subnet]?
    package var aliases: [String]?

    package init(network: AttachedNetwork, addresses: [IPv4Subnet]? = nil, aliases: [String]? = nil) {
        self.network = network
        self.addresses = addresses
        self.aliases = aliases
    }

    enum CodingKeys: String, CodingKey {
        case network = "Network", addresses = "Addresses", aliases = "Aliases"
    }
}

/// One attempt to run a service's container; never restarted, only replaced.
package struct SwarmTask: Sendable, Codable, Equatable, SwarmObject {
    package var id: ObjectID
    package var version: ObjectVersion
    package var createdAt: Timestamp
    package var updatedAt: Timestamp
    package var unknownFields = UnknownFields()
    package var name: String?
    package var labels: [String: String]
    package var spec: TaskSpec
    package var serviceID: ObjectID?
    package var slot: Int?
    package var nodeID: ObjectID?
    package var status: TaskStatus
    package var desiredState: TaskState
    package var networksAttachments: [NetworkAttachment]?
    package var genericResources: [GenericResource]?
    package var jobIteration: ObjectVersion?
    /// The service's template version this task was made from; ours, hidden from clients.
    package var specVersion: ObjectVersion?
    /// The service's name when the task was made; ours.
    package var serviceName: String?
    /// The service's labels when the task was made, apart from what ``options`` describes; ours.
    package var serviceLabels: [String: String]?
    /// The service's endpoint when the task was made; ours.
    package var endpoint: Endpoint?
    /// A delayed restart: desired state turns running then; ours.
    package var startAfter: Timestamp?
    /// When its agent first told that it runs; ours, hidden from clients. Updates watch new tasks from here.
    package var runningSince: Timestamp?
    /// The registry credential of the service when the task was made; ours, hidden from clients.
    package var registryAuth: String?
    /// The cluster's default when the task was made, for a spec that names none; ours, hidden from clients.
    package var defaultLogDriver: Driver?
    /// True when it was to stop while its node was down: no other node sends it anything, and its successor does not
    /// wait for its end; ours, hidden from clients.
    package var isAbandoned: Bool?
    /// The restart delay that this task was given under `restart.max-delay`, in nanoseconds.
    package var restartBackoff: Int64?
    /// True from when a replacement starts to run until every live node has confirmed that it routes to it.
    package var awaitsRouting: Bool?
    /// True once every live node has confirmed that it no longer routes to the task, or the leader has stopped waiting.
    package var isUnrouted: Bool?
    /// The task's node is being drained, and it runs on until it is replaced. At this time the task stops in any case.
    package var evictionDeadline: Timestamp?
    /// True while the task runs a new version beside the stable task of its slot, and has not been promoted.
    package var isCanary: Bool?
    /// True if an update stopped waiting for this task.
    package var missedDeadline: Bool?
    /// When the leader learned that the running task is not ready; nil while it is ready.
    package var notReadySince: Timestamp?
    package var quarantine: Quarantine?
    package var move: TaskMove?
    /// The service's rule when the task was created.
    package var volumeRule: VolumeRule?
    package var imageRule: ImageRule?
    /// As ``Service/isRestricted`` when the task was created.
    package var isRestricted: Bool?
    /// See ``Service/isIngressLast``.
    package var isIngressLast: Bool?
    /// As ``Service/secretGeneration`` when the task was created.
    package var secretGeneration: UInt64?
    /// The node that had the slot's named local volumes when the task was created.
    package var volumeNode: ObjectID?
    package var replacement: TaskReplacement?
    /// The container's paths whose storage other tasks of the service may write to at the same time.
    package var sharedPaths: [String]?
    /// The CDI devices among its generic resources, as `vendor.com/class=name`.
    package var devices: [String]?
    /// The copies of its tracked volumes that the task must find on its node.
    package var volumeClaims: [VolumeClaim]?
    package var volumeWait: VolumeWait?
    /// A move, a backup or a restore has asked it to stop, and nothing serves in its place meanwhile.
    package var stopsForVolume: Bool?
    /// The ports that the service's Traefik labels name. The leader keeps them current.
    package var edgePorts: [TaskPort]?
    /// The ports that lead to a listener in the version that the task replaces.
    package var requiredPorts: [TaskPort]?
    /// Use ``role``.
    package var assignedRole: TaskRole?
    /// The task is to stop once another one is the primary. Its node runs `primary.hand-over` meanwhile.
    package var isHandingOver: Bool?
    package var imposedRules: ImposedRules?
    /// The task that this one has been told to make room for.
    package var preemptor: ObjectID?
    /// Of a sidecar: the task whose network namespace it joins, and the room that this one holds for it.
    package var partnerID: ObjectID?
    package var partnerRoom: Resources?
    package var sidecars: [SidecarNeed]?

    package init(
        id: ObjectID, version: ObjectVersion = ObjectVersion(), createdAt: Timestamp = .zero,
        updatedAt: Timestamp = .zero, name: String? = nil, labels: [String: String] = [:],
        spec: TaskSpec = TaskSpec(), serviceID: ObjectID? = nil, slot: Int? = nil,
        nodeID: ObjectID? = nil, status: TaskStatus = TaskStatus(), desiredState: TaskState = .running,
        networksAttachments: [NetworkAttachment]? = nil, genericResources: [GenericResource]? = nil,
        jobIteration: ObjectVersion? = nil, specVersion: ObjectVersion? = nil,
        serviceName: String? = nil, serviceLabels: [String: String]? = nil, endpoint: Endpoint? = nil,
        startAfter: Timestamp? = nil, registryAuth: String? = nil
    ) {
        self.id = id
        self.version = version
        self.createdAt = createdAt
        self.updatedAt = updatedAt
        self.name = name
        self.labels = labels
        self.spec = spec
        self.serviceID = serviceID
        self.slot = slot
        self.nodeID = nodeID
        self.status = status
        self.desiredState = desiredState
        self.networksAttachments = networksAttachments
        self.genericResources = genericResources
        self.jobIteration = jobIteration
        self.specVersion = specVersion
        self.serviceName = serviceName
        self.serviceLabels = serviceLabels
        self.endpoint = endpoint
        self.startAfter = startAfter
        self.registryAuth = registryAuth
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID", version = "Version", createdAt = "CreatedAt", updatedAt = "UpdatedAt",
            name = "Name", labels = "Labels", spec = "Spec", serviceID = "ServiceID", slot = "Slot",
            nodeID = "NodeID", status = "Status", desiredState = "DesiredState",
            networksAttachments = "NetworksAttachments", genericResources = "GenericResources",
            jobIteration = "JobIteration", specVersion = "SpecVersion", serviceName = "ServiceName",
            serviceLabels = "ServiceLabels", endpoint = "Endpoint", startAfter = "StartAfter",
            runningSince = "RunningSince", registryAuth = "RegistryAuth", defaultLogDriver = "DefaultLogDriver",
            isAbandoned = "Abandoned", restartBackoff = "RestartBackoff", awaitsRouting = "AwaitsRouting",
            isUnrouted = "Unrouted", evictionDeadline = "EvictionDeadline", isCanary = "Canary",
            missedDeadline = "MissedDeadline", notReadySince = "NotReadySince", quarantine = "Quarantine",
            move = "Move", volumeNode = "VolumeNode", replacement = "Replacement", sharedPaths = "SharedPaths",
            imageRule = "ImageRule", isIngressLast = "IngressLast",
            volumeRule = "VolumeRule", isRestricted = "Restricted", volumeClaims = "VolumeClaims",
            secretGeneration = "SecretGeneration",
            volumeWait = "VolumeWait", devices = "Devices", edgePorts = "EdgePorts", requiredPorts = "RequiredPorts",
            stopsForVolume = "StopsForVolume", assignedRole = "AssignedRole", isHandingOver = "HandingOver",
            imposedRules = "ImposedRules", preemptor = "Preemptor", partnerID = "PartnerID",
            partnerRoom = "PartnerRoom", sidecars = "Sidecars"
    }

    package var uniqueName: String? { nil }
}

extension SwarmTask {
    /// What its node is or offers no longer is what the task asks for.
    package static let unfitError = "assigned node no longer meets constraints"

    /// With Docker's words for one that is taken from a node that no longer suits it.
    package var noLongerMeetingConstraints: SwarmTask {
        var task = self
        task.status.message = "task rejected by constraint enforcer"
        task.status.setError(Self.unfitError, .nodeUnsuitable)
        return task
    }

    /// `web.1`, or `web.<node id>` for a global service.
    package var displayName: String {
        // Slots of jobs count from 0.
        let service = serviceName ?? serviceID ?? "task"
        if isAttachment { return service }
        if let slot, slot > 0 || jobIteration != nil || partnerID != nil { return "\(service).\(slot)" }
        return "\(service).\(nodeID ?? "")"
    }
    /// `web.1.<task id>`.
    package var containerName: String { isAttachment ? displayName : "\(displayName).\(id)" }
}

/// What an attachment's options say.
package enum AttachmentOption {
    /// `--ip`: the address that it must have.
    package static let address = "com.swarmd.address"
}

extension NetworkAttachmentConfig {
    /// `--ip`: the address that it must have.
    package var wantedAddress: IPv4Address? { driverOpts?[AttachmentOption.address].flatMap { IPv4Address($0) } }
}

extension SwarmTask {
    /// Whether it is no more than the address of a standalone container on one network.
    package var isAttachment: Bool { spec.networkAttachmentSpec != nil }
    package var attachedContainerID: String? { spec.networkAttachmentSpec?.containerID }
}

extension SwarmTask {
    /// The ports that the task publishes on its own node.
    package var hostModePorts: [PortConfig] {
        (endpoint?.ports ?? endpoint?.spec.ports ?? []).filter { $0.publishMode == "host" }
    }
}
