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
    /// Nil if the task has ``listeners`` or no network, or its node cannot see its sockets.
    package var ownPorts: OwnPorts?
    /// Use ``failingCheck``.
    package var failedChecks: FailedChecks?
    /// The paths at which a `VOLUME` of the image has given the task an anonymous volume.
    package var imageVolumes: [String]?
    /// The ports that an `EXPOSE` of the image declares, without ranges.
    package var imagePorts: [TaskPort]?
    /// What the node has seen at the task's writable mounts, in the order of their paths.
    package var mounts: [MountFinding]?
    /// The number of the ``StorageFence`` that the node has put into effect. The first needs no confirmation.
    package var fenceNumber: Int?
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
        case mounts = "Mounts", fenceNumber = "FenceNumber", ownPorts = "OwnPorts", failedChecks = "FailedChecks"
        case imagePorts = "ImagePorts"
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
package struct SwarmTask: Sendable, Codable, Equatable, SwarmObject, CustomReflectable {
    package var id: ObjectID { get { fields.id } _modify { yield &fields.id } }
    package var version: ObjectVersion { get { fields.version } _modify { yield &fields.version } }
    package var createdAt: Timestamp { get { fields.createdAt } _modify { yield &fields.createdAt } }
    package var updatedAt: Timestamp { get { fields.updatedAt } _modify { yield &fields.updatedAt } }
    package var unknownFields: UnknownFields { get { fields.unknownFields } _modify { yield &fields.unknownFields } }
    package var name: String? { get { fields.name } _modify { yield &fields.name } }
    package var labels: [String: String] { get { fields.labels } _modify { yield &fields.labels } }
    package var spec: TaskSpec { get { fields.spec } _modify { yield &fields.spec } }
    package var serviceID: ObjectID? { get { fields.serviceID } _modify { yield &fields.serviceID } }
    package var slot: Int? { get { fields.slot } _modify { yield &fields.slot } }
    package var nodeID: ObjectID? { get { fields.nodeID } _modify { yield &fields.nodeID } }
    package var status: TaskStatus { get { fields.status } _modify { yield &fields.status } }
    package var desiredState: TaskState { get { fields.desiredState } _modify { yield &fields.desiredState } }
    package var networksAttachments: [NetworkAttachment]? {
        get { fields.networksAttachments } _modify { yield &fields.networksAttachments }
    }
    package var genericResources: [GenericResource]? {
        get { fields.genericResources } _modify { yield &fields.genericResources }
    }
    package var jobIteration: ObjectVersion? { get { fields.jobIteration } _modify { yield &fields.jobIteration } }
    /// The service's template version this task was made from; ours, hidden from clients.
    package var specVersion: ObjectVersion? { get { fields.specVersion } _modify { yield &fields.specVersion } }
    /// The service's name when the task was made; ours.
    package var serviceName: String? { get { fields.serviceName } _modify { yield &fields.serviceName } }
    /// The service's labels when the task was made, apart from what ``options`` describes; ours.
    package var serviceLabels: [String: String]? {
        get { fields.serviceLabels } _modify { yield &fields.serviceLabels }
    }
    /// The service's endpoint when the task was made; ours.
    package var endpoint: Endpoint? { get { fields.endpoint } _modify { yield &fields.endpoint } }
    /// A delayed restart: desired state turns running then; ours.
    package var startAfter: Timestamp? { get { fields.startAfter } _modify { yield &fields.startAfter } }
    /// When its agent first told that it runs; ours, hidden from clients. Updates watch new tasks from here.
    package var runningSince: Timestamp? { get { fields.runningSince } _modify { yield &fields.runningSince } }
    /// The registry credential of the service when the task was made; ours, hidden from clients.
    package var registryAuth: String? { get { fields.registryAuth } _modify { yield &fields.registryAuth } }
    /// The cluster's default when the task was made, for a spec that names none; ours, hidden from clients.
    package var defaultLogDriver: Driver? { get { fields.defaultLogDriver } _modify { yield &fields.defaultLogDriver } }
    /// True when it was to stop while its node was down: no other node sends it anything, and its successor does not
    /// wait for its end; ours, hidden from clients.
    package var isAbandoned: Bool? { get { fields.isAbandoned } _modify { yield &fields.isAbandoned } }
    /// It was given up with its node, which keeps it running until the leader knows whether it has been replaced.
    package var isResumable: Bool? { get { fields.isResumable } _modify { yield &fields.isResumable } }
    /// The restart delay that this task was given under `restart.max-delay`, in nanoseconds.
    package var restartBackoff: Int64? { get { fields.restartBackoff } _modify { yield &fields.restartBackoff } }
    /// True from when a replacement starts to run until every live node has confirmed that it routes to it.
    package var awaitsRouting: Bool? { get { fields.awaitsRouting } _modify { yield &fields.awaitsRouting } }
    /// True once every live node has confirmed that it no longer routes to the task, or the leader has stopped waiting.
    package var isUnrouted: Bool? { get { fields.isUnrouted } _modify { yield &fields.isUnrouted } }
    /// The task's node is being drained, and it runs on until it is replaced. At this time the task stops in any case.
    package var evictionDeadline: Timestamp? {
        get { fields.evictionDeadline } _modify { yield &fields.evictionDeadline }
    }
    /// True while the task runs a new version beside the stable task of its slot, and has not been promoted.
    package var isCanary: Bool? { get { fields.isCanary } _modify { yield &fields.isCanary } }
    /// True if an update stopped waiting for this task.
    package var missedDeadline: Bool? { get { fields.missedDeadline } _modify { yield &fields.missedDeadline } }
    /// When the leader learned that the running task is not ready; nil while it is ready.
    package var notReadySince: Timestamp? { get { fields.notReadySince } _modify { yield &fields.notReadySince } }
    package var quarantine: Quarantine? { get { fields.quarantine } _modify { yield &fields.quarantine } }
    package var move: TaskMove? { get { fields.move } _modify { yield &fields.move } }
    /// The service's rule when the task was created.
    package var volumeRule: VolumeRule? { get { fields.volumeRule } _modify { yield &fields.volumeRule } }
    package var imageRule: ImageRule? { get { fields.imageRule } _modify { yield &fields.imageRule } }
    /// As ``Service/isRestricted`` when the task was created.
    package var isRestricted: Bool? { get { fields.isRestricted } _modify { yield &fields.isRestricted } }
    /// See ``Service/isIngressLast``.
    package var isIngressLast: Bool? { get { fields.isIngressLast } _modify { yield &fields.isIngressLast } }
    /// As ``Service/secretGeneration`` when the task was created.
    package var secretGeneration: UInt64? { get { fields.secretGeneration } _modify { yield &fields.secretGeneration } }
    /// The node that had the slot's named local volumes when the task was created.
    package var volumeNode: ObjectID? { get { fields.volumeNode } _modify { yield &fields.volumeNode } }
    package var replacement: TaskReplacement? { get { fields.replacement } _modify { yield &fields.replacement } }
    /// The container's paths whose storage other tasks of the service may write to at the same time.
    package var sharedPaths: [String]? { get { fields.sharedPaths } _modify { yield &fields.sharedPaths } }
    /// The CDI devices among its generic resources, as `vendor.com/class=name`.
    package var devices: [String]? { get { fields.devices } _modify { yield &fields.devices } }
    /// The copies of its tracked volumes that the task must find on its node.
    package var volumeClaims: [VolumeClaim]? { get { fields.volumeClaims } _modify { yield &fields.volumeClaims } }
    package var volumeWait: VolumeWait? { get { fields.volumeWait } _modify { yield &fields.volumeWait } }
    /// A move, a backup or a restore has asked it to stop, and nothing serves in its place meanwhile.
    package var stopsForVolume: Bool? { get { fields.stopsForVolume } _modify { yield &fields.stopsForVolume } }
    /// The ports that the service's Traefik labels name. The leader keeps them current.
    package var edgePorts: [TaskPort]? { get { fields.edgePorts } _modify { yield &fields.edgePorts } }
    /// The ports that lead to a listener in the version that the task replaces.
    package var requiredPorts: [TaskPort]? { get { fields.requiredPorts } _modify { yield &fields.requiredPorts } }
    /// Use ``role``.
    package var assignedRole: TaskRole? { get { fields.assignedRole } _modify { yield &fields.assignedRole } }
    /// The task is to stop once another one is the primary. Its node runs `primary.hand-over` meanwhile.
    package var isHandingOver: Bool? { get { fields.isHandingOver } _modify { yield &fields.isHandingOver } }
    package var imposedRules: ImposedRules? { get { fields.imposedRules } _modify { yield &fields.imposedRules } }
    /// The task that this one has been told to make room for.
    package var preemptor: ObjectID? { get { fields.preemptor } _modify { yield &fields.preemptor } }
    /// Of a sidecar: the task whose network namespace it joins, and the room that this one holds for it.
    package var partnerID: ObjectID? { get { fields.partnerID } _modify { yield &fields.partnerID } }
    package var partnerRoom: Resources? { get { fields.partnerRoom } _modify { yield &fields.partnerRoom } }
    package var sidecars: [SidecarNeed]? { get { fields.sidecars } _modify { yield &fields.sidecars } }
    package var fence: StorageFence? { get { fields.fence } _modify { yield &fields.fence } }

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
        fields = Fields(
            id: id, version: version, createdAt: createdAt, updatedAt: updatedAt, name: name, labels: labels,
            spec: spec, serviceID: serviceID, slot: slot, nodeID: nodeID, status: status, desiredState: desiredState,
            networksAttachments: networksAttachments, genericResources: genericResources, jobIteration: jobIteration,
            specVersion: specVersion, serviceName: serviceName, serviceLabels: serviceLabels, endpoint: endpoint,
            startAfter: startAfter, registryAuth: registryAuth)
    }

    package var uniqueName: String? { nil }

    @CopyOnWrite private var fields: Fields

    private struct Fields: Sendable, Equatable, Codable {
        var id: ObjectID
        var version: ObjectVersion
        var createdAt: Timestamp
        var updatedAt: Timestamp
        var unknownFields: UnknownFields = UnknownFields()
        var name: String?
        var labels: [String: String]
        var spec: TaskSpec
        var serviceID: ObjectID?
        var slot: Int?
        var nodeID: ObjectID?
        var status: TaskStatus
        var desiredState: TaskState
        var networksAttachments: [NetworkAttachment]?
        var genericResources: [GenericResource]?
        var jobIteration: ObjectVersion?
        var specVersion: ObjectVersion?
        var serviceName: String?
        var serviceLabels: [String: String]?
        var endpoint: Endpoint?
        var startAfter: Timestamp?
        var runningSince: Timestamp?
        var registryAuth: String?
        var defaultLogDriver: Driver?
        var isAbandoned: Bool?
        var isResumable: Bool?
        var restartBackoff: Int64?
        var awaitsRouting: Bool?
        var isUnrouted: Bool?
        var evictionDeadline: Timestamp?
        var isCanary: Bool?
        var missedDeadline: Bool?
        var notReadySince: Timestamp?
        var quarantine: Quarantine?
        var move: TaskMove?
        var volumeRule: VolumeRule?
        var imageRule: ImageRule?
        var isRestricted: Bool?
        var isIngressLast: Bool?
        var secretGeneration: UInt64?
        var volumeNode: ObjectID?
        var replacement: TaskReplacement?
        var sharedPaths: [String]?
        var devices: [String]?
        var volumeClaims: [VolumeClaim]?
        var volumeWait: VolumeWait?
        var stopsForVolume: Bool?
        var edgePorts: [TaskPort]?
        var requiredPorts: [TaskPort]?
        var assignedRole: TaskRole?
        var isHandingOver: Bool?
        var imposedRules: ImposedRules?
        var preemptor: ObjectID?
        var partnerID: ObjectID?
        var partnerRoom: Resources?
        var sidecars: [SidecarNeed]?
        var fence: StorageFence?

        enum CodingKeys: String, CodingKey {
            case id = "ID", version = "Version", createdAt = "CreatedAt", updatedAt = "UpdatedAt", name = "Name",
                labels = "Labels", spec = "Spec", serviceID = "ServiceID", slot = "Slot", nodeID = "NodeID",
                status = "Status", desiredState = "DesiredState", networksAttachments = "NetworksAttachments",
                genericResources = "GenericResources", jobIteration = "JobIteration", specVersion = "SpecVersion",
                serviceName = "ServiceName", serviceLabels = "ServiceLabels", endpoint = "Endpoint",
                startAfter = "StartAfter", runningSince = "RunningSince", registryAuth = "RegistryAuth",
                defaultLogDriver = "DefaultLogDriver", isAbandoned = "Abandoned", restartBackoff = "RestartBackoff",
                awaitsRouting = "AwaitsRouting", isUnrouted = "Unrouted", evictionDeadline = "EvictionDeadline",
                isCanary = "Canary", missedDeadline = "MissedDeadline", notReadySince = "NotReadySince",
                quarantine = "Quarantine", move = "Move", volumeNode = "VolumeNode", replacement = "Replacement",
                sharedPaths = "SharedPaths", imageRule = "ImageRule", isIngressLast = "IngressLast",
                volumeRule = "VolumeRule", isRestricted = "Restricted", volumeClaims = "VolumeClaims",
                secretGeneration = "SecretGeneration", volumeWait = "VolumeWait", devices = "Devices",
                edgePorts = "EdgePorts", requiredPorts = "RequiredPorts", stopsForVolume = "StopsForVolume",
                assignedRole = "AssignedRole", isHandingOver = "HandingOver", imposedRules = "ImposedRules",
                preemptor = "Preemptor", partnerID = "PartnerID", partnerRoom = "PartnerRoom", sidecars = "Sidecars",
                isResumable = "Resumable", fence = "Fence"
        }
    }

    package init(from decoder: any Decoder) throws { fields = try Fields(from: decoder) }
    package func encode(to encoder: any Encoder) throws { try fields.encode(to: encoder) }
    package var customMirror: Mirror { Mirror(reflecting: fields) }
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
