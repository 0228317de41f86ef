import SwarmModel

/// The JSON members that clients may see. ``OrderedJSON`` leaves out all others, on every route.
///
/// The table has each stored object and each of its parts that the daemon writes. Specs are what clients sent, and
/// are public as a whole unless they are listed. A stored object without a row cannot be encoded at all.
enum PublicFields {
    /// Nil if all members of the type are public.
    static func members(of type: Any.Type) -> Set<String>? { table[ObjectIdentifier(type)] }

    private static let metadata = "ID Version CreatedAt UpdatedAt Spec"
    private static let cluster = "\(metadata) TLSInfo RootRotationInProgress DefaultAddrPool SubnetSize DataPathPort"

    private static let rows: [(Any.Type, String)] = [
        (Cluster.self, cluster),
        (ClusterWithTokens.self, "\(cluster) JoinTokens"),
        (JoinTokens.self, "Worker Manager"),
        (TLSInfo.self, "TrustRoot CertIssuerSubject CertIssuerPublicKey"),

        (Node.self, "\(metadata) Description Status ManagerStatus"),
        (NodeDescription.self, "Hostname Platform Resources Engine TLSInfo"),
        (EngineDescription.self, "EngineVersion Labels Plugins SwarmdVersion"),
        (EnginePlugin.self, "Type Name"),
        (NodeStatus.self, "State Message Addr"),
        (ManagerStatus.self, "Leader Reachability Addr"),

        (Service.self, "\(metadata) PreviousSpec Endpoint UpdateStatus ServiceStatus JobStatus ProtectionSources"),
        (Endpoint.self, "Spec Ports VirtualIPs"),
        (EndpointVirtualIP.self, "NetworkID Addr"),
        (UpdateStatus.self, "State StartedAt CompletedAt Message Reason"),
        (ServiceStatus.self, "RunningTasks DesiredTasks CompletedTasks Verdict"),
        (ServiceVerdict.self, "State Reason Message Remedy MissingPorts Server"),
        (JobStatus.self, "JobIteration LastExecution"),

        (
            SwarmTask.self,
            "\(metadata) Name Labels ServiceID Slot NodeID Status DesiredState NetworksAttachments GenericResources "
                + "JobIteration"
        ),
        (TaskStatus.self, "Timestamp State Message Err ContainerStatus PortStatus Reason Role"),
        (ContainerStatus.self, "ContainerID PID ExitCode"),
        (PortStatus.self, "Ports"),
        (NetworkAttachment.self, "Network Addresses Aliases"),
        (AttachedNetwork.self, "\(metadata) DriverState IPAMOptions"),

        (Secret.self, metadata),
        (SecretSpec.self, "Name Labels Driver Templating"),
        (Config.self, metadata),
    ]

    private static let table = Dictionary(
        uniqueKeysWithValues: rows.map { (ObjectIdentifier($0), Set($1.split(separator: " ").map(String.init))) })
}

/// The swarm as `GET /swarm` returns it. Everywhere else its join tokens are private.
struct ClusterWithTokens: Encodable {
    let cluster: Cluster

    func encode(to encoder: any Encoder) throws { try cluster.encode(to: encoder) }
}
