import SwarmModel

/// A service of the ``HomeWorkload``, as an ordinary stack file has it.
enum HomeKind: String, CaseIterable {
    /// These have only their image's `VOLUME`.
    case site, cache, bareDatabase, global
    /// It asks for a volume without a name.
    case anonymous
    /// These have several replicas on one named volume.
    case together, spread, brokers, servers
    /// These have one replica on a bind mount. `folder` has its image's `VOLUME` too.
    case folder, folderDatabase
    /// It has one replica on a named volume.
    case database

    /// The second one is the name after a rename.
    var names: [String] { ["", "-renamed"].map { HomeWorkload.prefix + rawValue.lowercased() + $0 } }

    init?(serviceNamed name: String?) {
        guard let name, name.hasPrefix(HomeWorkload.prefix),
            let kind = Self.allCases.first(where: { $0.names.contains(name) })
        else { return nil }
        self = kind
    }

    var program: SimulatedApplication.Program {
        switch self {
        case .site, .global, .folder: .wiki
        case .cache: .redis
        case .bareDatabase, .servers, .folderDatabase, .database: .postgres
        case .brokers: .rabbitmq
        case .anonymous, .together, .spread: .app
        }
    }

    var isCluster: Bool { self == .brokers || self == .servers }
    var hasFolder: Bool { self == .folder || self == .folderDatabase }
    /// Whether its data stays when the service gets another name.
    var mayBeRenamed: Bool { [.together, .folderDatabase, .database].contains(self) }

    /// The numbers of replicas that its users ask for. Several on a folder would each have their node's own.
    var replicaCounts: ClosedRange<Int> { self == .folder ? 0...1 : 0...3 }

    var mount: Mount? {
        let name: String = rawValue.lowercased()
        let target: String = self == .folder ? "/uploads" : program.dataPath ?? "/uploads"
        return switch self {
        case .site, .cache, .bareDatabase, .global: nil
        case .anonymous: Mount(source: "", target: target)
        case .spread: Mount(source: name, target: target)
        case .together, .brokers, .servers, .database:
            Mount(source: VolumeWorkload.volumePrefix + "home-" + name, target: target)
        case .folder, .folderDatabase: Mount(type: "bind", source: "/srv/" + name, target: target)
        }
    }

    var spec: ServiceSpec {
        var spec = ServiceSpec(name: names[0], labels: [StackLabel.namespace: HomeWorkload.stack])
        spec.taskTemplate.containerSpec = ContainerSpec(
            image: SimulatedApplication(program, version: "v", behavior: .good).image)
        spec.taskTemplate.containerSpec?.mounts = mount.map { [$0] }
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 500_000_000)
        if self == .spread { spec.taskTemplate.placement = Placement(maxReplicas: 1) }
        if self == .global {
            spec.mode.global = GlobalMode()
        } else {
            spec.mode.replicated = ReplicatedMode(
                replicas: isCluster || [.site, .together, .spread].contains(self) ? 2 : 1)
        }
        spec.updateConfig = UpdateConfig(
            parallelism: 1, failureAction: "continue", monitor: 500_000_000, order: "stop-first")
        spec.rollbackConfig = spec.updateConfig
        return spec
    }
}
