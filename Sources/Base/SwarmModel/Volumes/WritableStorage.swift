/// A place that a task writes to, and that outlives the task.
package struct WritableStorage: Sendable, Hashable, CustomStringConvertible {
    package enum Kind: String, Sendable {
        case volume
        case bind = "path"
        case persistedFile = "persisted file"
    }

    /// Which tasks of a service may write to it at the same time.
    package enum Access: Sendable {
        /// The service has one task.
        case single
        /// Each slot has its own, by the name's template.
        case perSlot
        /// Each node has its own, and the service's placement gives it to one task.
        case perNode
        /// The service has several tasks that use the same name.
        case shared
    }

    /// Bind mounts of these paths give access to the host, and keep no data of the task.
    private static let hostPaths: [[Substring]] = [
        ["dev"], ["proc"], ["sys"], ["run"], ["var", "run"], ["etc", "localtime"], ["etc", "timezone"],
    ]

    package let kind: Kind
    /// May contain a template.
    package let source: String
    /// The path in the container.
    package let target: String
    /// Whether the data stays behind when the task moves, as far as the spec shows.
    package let isLocal: Bool
    package fileprivate(set) var access: Access = .shared
    let components: [Substring]

    package var description: String { "\(kind.rawValue) \(source)" }

    /// Nil for a mount that is read-only, is a socket, or ends with its task.
    package init?(_ mount: Mount) {
        guard mount.readOnly != true, mount.outlivesTask, let source = mount.source else { return nil }
        (kind, self.source, target) = (mount.type == "bind" ? .bind : .volume, source, mount.target ?? "")
        isLocal = kind == .bind || mount.isLocalVolume
        let path: [Substring] = (source + "/" + (mount.volumeOptions?.subpath ?? "")).split(separator: "/")
            .filter { $0 != "." }
        components = path
        guard kind == .bind else { return }
        if path.isEmpty || source.hasSuffix(".sock") || Self.hostPaths.contains(where: path.starts) { return nil }
    }

    private init(persistedFile path: String) {
        (kind, source, target, isLocal, components) = (.persistedFile, path, path, false, [])
    }

    /// Without regard to the service, so ``access`` is `shared`.
    package static func all(in container: ContainerSpec?, options: ServiceOptions) -> [WritableStorage] {
        let mounts: [WritableStorage] = container?.mounts?.compactMap(Self.init) ?? []
        return options.persistFile.map { mounts + [WritableStorage(persistedFile: $0)] } ?? mounts
    }
}

extension Mount {
    /// Whether this is a volume that only its node has, and that the slot's next task would mount again.
    package var isLocalVolume: Bool {
        let driver: Driver? = volumeOptions?.driverConfig
        return ["", "volume"].contains(type ?? "") && outlivesTask && ["", "local"].contains(driver?.name ?? "")
            && !Self.networkFileSystems.contains(driver?.options?["type"] ?? "")
    }

    package var outlivesTask: Bool {
        guard let source, !source.isEmpty, !["tmpfs", "image", "npipe"].contains(type) else { return false }
        return volumeOptions?.driverConfig?.options?["type"] != "tmpfs"
            && !source.hasTemplate(".Task.ID") && !source.hasTemplate(".Task.Name")
    }
}

extension SwarmTask {
    package var writableStorage: [WritableStorage] { WritableStorage.all(in: spec.containerSpec, options: options) }
}

extension ServiceSpec {
    /// What the service's tasks write to, and who else may. Every decision to run two tasks at once starts here.
    package var writableStorage: [WritableStorage] {
        WritableStorage.all(in: taskTemplate.containerSpec, options: options).map { found in
            var storage: WritableStorage = found
            if storage.source.hasTemplate(".Task.Slot"), !isGlobal {
                storage.access = .perSlot
            } else if storage.kind == .persistedFile || settingForSeveralTasks == nil {
                storage.access = .single
            } else if storage.isLocal || storage.source.hasTemplate(".Node."), givesNodeToOneTask {
                storage.access = .perNode
            }
            return storage
        }
    }

    /// What a task must not share with another one. The update order start-first asks for sharing.
    package var exclusiveStorage: [WritableStorage] {
        startsFirst ? [] : writableStorage.filter { $0.access != .shared }
    }

    /// The setting by which the service can run more than one task; nil if it cannot.
    package var settingForSeveralTasks: String? {
        if isGlobal { return "the global mode" }
        if isSidecar { return SidecarRules.label }
        if isJob { return maxConcurrent > 1 || options.cronOverlap == .allow ? "concurrent runs" : nil }
        if options.autoscaleMax ?? 1 > 1 { return "\(Self.autoscaleMaxLabel) above 1" }
        return replicas > 1 ? "several replicas" : nil
    }

    var givesNodeToOneTask: Bool {
        isGlobal || taskTemplate.maxReplicasPerNode == 1 || options.placementSticky
            || options.placementAvoid.contains { target in
                let stack: String = target.stack ?? labels?[StackLabel.namespace] ?? ""
                return [target.name.lowercased(), "\(stack)_\(target.name)".lowercased()].contains(name.lowercased())
            }
    }
}

extension String {
    /// Searching for a text is slow, and few names have a template.
    package func hasTemplate(_ field: String) -> Bool { utf8.contains(UInt8(ascii: "{")) && contains(field) }
}
