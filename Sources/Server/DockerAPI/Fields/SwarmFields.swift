import SwarmCore
import SwarmModel

/// The bodies about the swarm and its objects.
extension FieldTable {
    // MARK: Services

    static let service = FieldTable("Name Labels")
        .object("TaskTemplate", task)
        .object(
            "Mode",
            FieldTable("Global GlobalJob")
                .object("Replicated", FieldTable("Replicas"))
                .object("ReplicatedJob", FieldTable("MaxConcurrent TotalCompletions"))
        )
        .object(
            "UpdateConfig RollbackConfig", FieldTable("Parallelism Delay FailureAction Monitor MaxFailureRatio Order")
        )
        .object("Networks", attachment)
        .object(
            "EndpointSpec",
            FieldTable("Mode").object("Ports", FieldTable("Name Protocol TargetPort PublishedPort PublishMode")))

    private static let task = FieldTable("ForceUpdate")
        .object("ContainerSpec", container)
        .object("Resources", resources)
        .object("RestartPolicy", FieldTable("Condition Delay MaxAttempts Window"))
        .object("Placement", placement)
        .object("Networks", attachment)
        .object("LogDriver", driver)
        .warning("Runtime", .other(than: "container"), onlyContainers)
        .warning("PluginSpec NetworkAttachmentSpec", .isSet, onlyContainers)

    private static let onlyContainers = "services run only containers; give only a ContainerSpec"

    private static let attachment = FieldTable("Target Aliases")
        .object(
            "DriverOpts", FieldTable(keys: AttachmentOption.address).others(.warning, .isPresent, noAttachmentOptions))

    private static let container = FieldTable(
        """
        Image Labels Command Args Hostname Env Dir User Groups Init TTY ReadOnly StopSignal StopGracePeriod Hosts
        Sysctls CapabilityAdd CapabilityDrop OomScoreAdj
        """
    )
    .object("Privileges", privileges)
    .object("Healthcheck", healthCheck)
    .object("Mounts", mount.warning("Type", unknownToNodes, "nodes will reject the tasks; use bind, volume or tmpfs"))
    .object("DNSConfig", FieldTable("Search Options").nameServers("Nameservers"))
    .object("Secrets", FieldTable("SecretID SecretName").object("File", file))
    .object("Configs", FieldTable("ConfigID ConfigName").object("File", file).silent("Runtime", windowsOnly))
    .object("Ulimits", ulimit)
    .warning("OpenStdin", .isSet, "a task gets no input; set TTY to keep a shell running, and enter it with exec")
    .warning("Isolation", .other(than: "default"), windowsOnly)

    func nameServers(_ name: String) -> FieldTable {
        let condition = FieldCondition("other than IP addresses") { servers, _ in
            !servers.elements.allSatisfy { DockerForm.isAddress($0.text ?? "") }
        }
        return warning(name, condition, "give each name server as an address without a port")
    }

    private static let file = FieldTable("Name UID GID Mode")

    private static let unknownToNodes = FieldCondition("set to npipe, cluster or image") { type, _ in
        ["npipe", "cluster", "image"].contains(type.text ?? "")
    }

    private static let privileges = FieldTable("NoNewPrivileges")
        .object("Seccomp AppArmor", FieldTable("Mode Profile"))
        .object(
            "SELinuxContext",
            FieldTable().warning("User Role Type Level", .isSet, noSELinux).silent("Disable", "no label is ever set")
        )
        .warning("CredentialSpec", .isSet, windowsOnly)

    private static let resources = FieldTable()
        .object("Limits", FieldTable("NanoCPUs MemoryBytes Pids"))
        .object(
            "Reservations",
            FieldTable("NanoCPUs MemoryBytes").object(
                "GenericResources",
                FieldTable().object("NamedResourceSpec DiscreteResourceSpec", FieldTable("Kind Value")))
        )
        .warning("SwapBytes", .isPresent, "a task may use as much swap as its memory limit")
        .warning(
            "MemorySwappiness", FieldCondition("other than -1") { value, _ in value != -1 },
            "the node's vm.swappiness decides")

    private static let placement = FieldTable("Constraints MaxReplicas")
        .object("Preferences", FieldTable().object("Spread", FieldTable("SpreadDescriptor")))
        .object("Platforms", FieldTable("Architecture OS"))

    // MARK: The swarm and its nodes

    static let swarmInit = FieldTable(
        """
        ListenAddr AdvertiseAddr DataPathAddr DataPathPort ForceNewCluster AutoLockManagers Availability DefaultAddrPool
        SubnetSize
        """
    )
    .object("Spec", swarm)

    static let swarmJoin = FieldTable("ListenAddr AdvertiseAddr DataPathAddr RemoteAddrs JoinToken Availability")
    static let swarmUnlock = FieldTable("UnlockKey")
    static let node = FieldTable("Name Labels Role Availability")

    static let swarm = FieldTable("Name Labels")
        .object("Orchestration", FieldTable("TaskHistoryRetentionLimit"))
        .object("Raft", raft)
        .object("Dispatcher", FieldTable("HeartbeatPeriod"))
        .object(
            "CAConfig",
            FieldTable("NodeCertExpiry SigningCACert SigningCAKey ForceRotate")
                .object("ExternalCAs", FieldTable("Protocol URL Options CACert"))
        )
        .object("TaskDefaults", FieldTable().object("LogDriver", driver))
        .object("EncryptionConfig", FieldTable("AutoLockManagers"))

    private static let raft = FieldTable("SnapshotInterval")
        .warning("KeepOldSnapshots", .isSet, "a manager keeps one snapshot; make backups to keep older states")
        .warning("LogEntriesForSlowFollowers", .other(than: "500"), "a manager decides how much of its log it keeps")
        .warning("ElectionTick", .other(than: "10"), ownTimers)
        .warning("HeartbeatTick", .other(than: "1"), ownTimers)

    private static let ownTimers = "the swarm's spec does not set Raft's timers"

    // MARK: Secrets and configs

    static let config = FieldTable("Name Labels Data").object("Templating", templating)
    static let secret = config.object("Driver", FieldTable("Name").warning("Options", .isSet, "there is no driver"))

    private static let unknownTemplateDriver = FieldCondition("other than golang and tar") { value, _ in
        !value.isZero && !["golang", "tar"].contains(value.text ?? "")
    }
    private static let templating = FieldTable()
        .warning("Name", unknownTemplateDriver, "nodes will reject the tasks that use this; use golang")
        .warning("Options", .isSet, "templates have no options")
}
