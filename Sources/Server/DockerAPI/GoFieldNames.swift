/// Field names as Go reads them: whatever their case.
///
/// Docker's own client writes every name as it is declared, but its SDK for Python sends `{"replicated": {…}}` for a
/// service's mode, and Go takes that for `Replicated`.
enum GoFieldNames {
    /// Every name that a request's body may have, as declared.
    private static let declared = Set(
        """
        Addr Addresses AdvertiseAddr Aliases AllocatedGateway AllocatedSubnet Annotations AppArmor Architecture Args
        AttachStderr AttachStdin AttachStdout Attachable AutoLockManagers AutoRemove AuxiliaryAddresses
        Availability BindOptions Binds BlkioWeight CACert CAConfig CapAdd CapDrop CapabilityAdd CapabilityDrop
        CertIssuerPublicKey CertIssuerSubject CgroupParent CgroupPermissions CgroupnsMode Cmd Command CompletedAt
        CompletedTasks Condition Config ConfigFrom ConfigID ConfigName ConfigOnly Configs Consistency ConsoleSize
        Constraints Container
        ContainerID ContainerSpec ContainerStatus CpuPeriod CpuQuota CpuShares CpusetCpus CpusetMems
        CreateMountpoint CreatedAt CredentialSpec DNSConfig Data DataPathAddr DataPathPort DefaultAddrPool
        Delay Description DesiredState DesiredTasks DetachKeys DeviceCgroupRules DeviceRequests Devices Dir Disable
        DiscreteResourceSpec Dispatcher Dns DnsOptions DnsSearch Domainname Driver DriverConfig
        DriverConfiguration DriverOpts DriverState ElectionTick EnableIPv4 EnableIPv6 EncryptionConfig Endpoint
        EndpointConfig EndpointSpec EndpointsConfig Engine EngineVersion Entrypoint Env Err ExitCode
        ExposedPorts ExternalCAs ExtraHosts FailureAction File Force ForceNewCluster ForceRotate ForceUpdate
        GID Gateway GenericResources Global GlobalJob GossipKeys GossipKeysChangedAt GroupAdd Groups Hard
        Healthcheck HeartbeatPeriod HeartbeatTick HostConfig HostIp HostPort Hostname Hosts ID IPAM
        IPAMConfig IPAMOptions IPRange IPv6Enabled Image ImageOptions Index Ingress Init Internal Interval
        IpcMode Isolation JobIteration JobStatus JoinToken JoinTokens KeepOldSnapshots Kind Labels
        LastExecution Leader Level Limits LinkLocalIPs Links ListenAddr LogConfig LogDriver LogEntriesForSlowFollowers
        MacAddress Manager ManagerStatus MaskedPaths MaxAttempts MaxConcurrent MaxFailureRatio MaxReplicas
        MaximumRetryCount Memory MemoryBytes MemoryReservation MemorySwap MemorySwappiness Message
        Mode Monitor Mounts Name NamedResourceSpec Nameservers NanoCPUs NanoCpus Network NetworkAttachmentSpec
        NetworkID NetworkMode NetworkingConfig
        Networks NetworksAttachments NoCopy NoNewPrivileges NodeCertExpiry NodeID NonRecursive OS
        OomKillDisable OomScoreAdj OpenStdin Options Orchestration Order PID Parallelism PathInContainer
        PathOnHost PidMode
        Pids PidsLimit Placement Platform Platforms Plugins PortBindings PortStatus Ports Preferences
        PreviousSpec PreviousSpecVersion Privileged Privileges Profile Propagation Protocol PublishAllPorts
        PublishMode PublishedPort Raft Range Reachability ReadOnly ReadOnlyForceRecursive
        ReadOnlyNonRecursive ReadonlyPaths ReadonlyRootfs Registry RegistryAuth RemoteAddrs Replicas Replicated
        ReplicatedJob Reservations Resources RestartPolicy Retries Role RollbackConfig RootCertificates
        RootKey RootRotationInProgress RunningSince RunningTasks Runtime SELinuxContext Scope Search Seccomp
        SecretID SecretName Secrets SecurityOpt ServiceID ServiceLabels ServiceName ServiceStatus ShmSize
        SigningCACert SigningCAKey SizeBytes Slot SnapshotInterval Soft Source Spec SpecVersion Spread
        SpreadDescriptor StartAfter StartInterval StartPeriod StartedAt State Status StdinOnce
        StopGracePeriod StopSignal StopTimeout StorageOpt Subnet SubnetSize Subpath Sysctls TLSInfo TTY Target
        TargetPort TaskDefaults TaskHistoryRetentionLimit TaskTemplate Templating Test Timeout Timestamp
        Tmpfs TmpfsOptions TotalCompletions TrustRoot Tty Type UID URL UTSMode Ulimits UnlockKey
        UpdateConfig UpdateStatus UpdatedAt User VNI Value Version VirtualIPs VolumeDriver VolumeOptions Volumes
        VolumesFrom Window Worker WorkingDir

        ArgsEscaped BlkioDeviceReadBps BlkioDeviceReadIOps BlkioDeviceWriteBps BlkioDeviceWriteIOps BlkioWeightDevice
        Capabilities Cgroup CheckDuplicate ClusterVolumeSpec ContainerIDFile Count CpuCount CpuPercent
        CpuRealtimePeriod CpuRealtimeRuntime DNSNames Detach DeviceIDs EndpointID GlobalIPv6Address GlobalIPv6PrefixLen
        GwPriority IOMaximumBandwidth IOMaximumIOps IPAddress IPPrefixLen IPv4Address IPv6Address IPv6Gateway
        KernelMemory KernelMemoryTCP NetworkDisabled OnBuild Path PluginSpec Rate Shell SwapBytes Umask UsernsMode
        auth email identitytoken password registrytoken serveraddress username
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    private static let byLowercase = Dictionary(declared.sorted().map { ($0.lowercased(), $0) }) { first, _ in first }

    /// The name that a field is declared with; unknown ones stay as they are. Keys of maps are not fields.
    ///
    /// Services and containers spell two names differently, so `parent`, the enclosing field, decides for those.
    static func declaredName(of written: String, in parent: @autoclosure () -> String? = nil) -> String {
        let name = declared.contains(written) ? written : byLowercase[written.lowercased()] ?? written
        switch name {
        case "TTY", "Tty": return parent() == "ContainerSpec" ? "TTY" : "Tty"
        case "NanoCPUs", "NanoCpus": return ["Limits", "Reservations"].contains(parent()) ? "NanoCPUs" : "NanoCpus"
        default: return name
        }
    }
}
