import SwarmModel

/// What the deployed services have made of a source. That choice stays until a key changes it.
enum DeployedSource {
    case files
    case volume(ProjectVolumeMount)
    /// The path on the nodes, which may be that of another checkout.
    case bind(String)
}

/// Finds the ``DeployedSource`` of each source among a stack's services.
struct DeployedSources {
    /// By the relative path. A writable mount goes before a read-only one.
    private(set) var volumes: [String: ProjectVolumeMount] = [:]
    /// The paths of the bind mounts, by the service's name and the target.
    private var binds: [[String]: String] = [:]
    private var boundPaths: Set<String> = []
    /// The configs and secrets in use, under the names of their first versions.
    private var files: Set<String> = []
    private let stack: String

    init(of stack: String, in state: StackState) {
        self.stack = stack
        for service in state.services.map(\.spec) {
            let container: ContainerSpec? = service.taskTemplate.containerSpec
            for volume in ProjectVolumeMount.all(of: service) {
                guard let path = volume.path, volumes[path] == nil || volume.mount.readOnly != true else { continue }
                volumes[path] = volume
            }
            for mount in container?.mounts ?? [] where mount.type == "bind" {
                binds[[service.name, mount.mountPoint]] = FilePath.clean(mount.source ?? "")
            }
            for name in (container?.configs ?? []).map(\.configName) + (container?.secrets ?? []).map(\.secretName) {
                let dot: String.Index? = name.lastIndex(of: ".")
                files.insert(dot.flatMap { Int(name[$0...].dropFirst()) == nil ? nil : String(name[..<$0]) } ?? name)
            }
        }
        boundPaths = Set(binds.values)
    }

    subscript(source: ProjectSource) -> DeployedSource? {
        if let volume = volumes[source.relative] { return .volume(volume) }
        if boundPaths.contains(source.path) { return .bind(source.path) }
        let paths: [String] = source.uses.compactMap { binds[[$0.service, ContainerPath.normalized($0.target)]] }
        if let path = paths.first(where: { source.relative == "." || source.isSame(asCheckoutOf: $0) }) {
            return .bind(path)
        }
        return files.contains(source.objectName(in: stack)) ? .files : nil
    }
}

/// A mount of a volume that stands for a source, with the config or secret that has filled it.
struct ProjectVolumeMount {
    var mount: Mount
    var seedConfig: String?
    var seedSecret: String?

    /// The source's relative path.
    var path: String? {
        let root: String? = mount.volumeOptions?.labels?[StackLabel.projectPath]
        return mount.projectSubfolder.flatMap { folder in root.map { FilePath.join($0, folder) } } ?? root
    }

    /// The mount of a folder inside this one.
    func subfolder(_ name: String) -> ProjectVolumeMount {
        var inner: ProjectVolumeMount = self
        inner.mount.volumeOptions?.subpath = "./" + FilePath.join(mount.projectSubfolder ?? ".", name)
        return inner
    }

    static func all(of service: ServiceSpec) -> [ProjectVolumeMount] {
        guard let container = service.taskTemplate.containerSpec else { return [] }
        return (container.mounts ?? []).filter(\.isProjectVolume).map { mount in
            ProjectVolumeMount(
                mount: mount, seedConfig: container.configs?.first { $0.file?.name == mount.mountPoint }?.configName,
                seedSecret: container.secrets?.first { $0.file?.name == mount.mountPoint }?.secretName)
        }
    }

    /// Takes the place of the container's mount at the target, if there is one.
    func put(at target: String, isReadOnly: Bool, in container: inout ContainerSpec) {
        var own: Mount = mount
        (own.target, own.readOnly) = (target, isReadOnly ? true : nil)
        container.replaceMount(at: target, with: own)
        container.refer(at: target, config: seedConfig, secret: seedSecret)
    }
}

extension ContainerSpec {
    mutating func replaceMount(at target: String, with mount: Mount?) {
        var all: [Mount] = mounts ?? []
        let index: Int = all.firstIndex { $0.mountPoint == ContainerPath.normalized(target) } ?? all.count
        all.replaceSubrange(index..<min(index + 1, all.count), with: [mount].compactMap(\.self))
        mounts = all.isEmpty ? nil : all
    }

    mutating func refer(at target: String, config: String?, secret: String?, mode: UInt32 = 0o444) {
        let file = ReferencedFile(name: ContainerPath.normalized(target), mode: mode)
        if let config { configs = (configs ?? []) + [ConfigReference(configID: "", configName: config, file: file)] }
        if let secret { secrets = (secrets ?? []) + [SecretReference(secretID: "", secretName: secret, file: file)] }
    }
}

extension StackSpecs {
    /// For a rollback: a bind mount that has become a volume since stays one, because the newer data is there.
    package mutating func keepProjectVolumes(of state: StackState) {
        for index in services.indices {
            guard let live = state.services.first(where: { $0.spec.name == services[index].spec.name }),
                var container = services[index].spec.taskTemplate.containerSpec
            else { continue }
            for volume in ProjectVolumeMount.all(of: live.spec) {
                guard let old = container.mounts?.first(where: { $0.mountPoint == volume.mount.mountPoint }),
                    old.type == "bind"
                else { continue }
                volume.put(at: old.target ?? "", isReadOnly: old.readOnly == true, in: &container)
            }
            services[index].spec.taskTemplate.containerSpec = container
        }
    }
}
