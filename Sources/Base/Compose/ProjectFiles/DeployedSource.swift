import SwarmModel

/// What the deployed services have made of a source. That choice stays until a key changes it.
enum DeployedSource {
    case files
    case volume(ProjectVolumeMount)
    /// The path on the nodes, which may be that of another checkout.
    case bind(String)

    init?(_ source: ProjectSource, of stack: String, in state: StackState) {
        let services: [ServiceSpec] = state.services.map(\.spec)
        let volumes: [ProjectVolumeMount] = services.flatMap(ProjectVolumeMount.all).filter {
            $0.path == source.relative
        }
        if let volume = volumes.first(where: { $0.mount.readOnly != true }) ?? volumes.first {
            self = .volume(volume)
        } else if let path = Self.boundPath(of: source, among: services) {
            self = .bind(path)
        } else if Self.isSent(source.objectName(in: stack), in: state) {
            self = .files
        } else {
            return nil
        }
    }

    private static func boundPath(of source: ProjectSource, among services: [ServiceSpec]) -> String? {
        var elsewhere: String?
        for service in services {
            let targets: [String] = source.uses.filter { $0.service == service.name }.map {
                ContainerPath.normalized($0.target)
            }
            for mount in service.taskTemplate.containerSpec?.mounts ?? [] where mount.type == "bind" {
                let path: String = FilePath.clean(mount.source ?? "")
                if path == source.path { return path }
                let isOwn: Bool = source.relative == "." || source.isSame(asCheckoutOf: path)
                if isOwn, targets.contains(mount.mountPoint) { elsewhere = path }
            }
        }
        return elsewhere
    }

    private static func isSent(_ name: String, in state: StackState) -> Bool {
        func isVersion(_ object: String) -> Bool {
            object == name || object.hasPrefix(name + ".") && Int(object.dropFirst(name.count + 1)) != nil
        }
        return state.services.compactMap(\.spec.taskTemplate.containerSpec).contains { container in
            (container.configs ?? []).contains { isVersion($0.configName) }
                || (container.secrets ?? []).contains { isVersion($0.secretName) }
        }
    }
}

/// A mount of a volume that stands for a source, with the config or secret that has filled it.
struct ProjectVolumeMount {
    var mount: Mount
    var seedConfig: String?
    var seedSecret: String?

    var path: String? { mount.volumeOptions?.labels?[StackLabel.projectPath] }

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
