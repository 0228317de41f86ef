import Admission
import Dispatching
package import Store
package import SwarmCore
package import SwarmModel

/// The job that runs a one-off command. It is an ordinary service, so admission, quotas and logs apply to it.
package struct OneOffJob {
    /// All other labels could attract traffic, or start backups and schedules.
    private static let keptOptions: [String] = ["container.", "allow.", "api.", "identity."]

    package private(set) var spec: ServiceSpec
    package private(set) var warnings: [String] = []

    /// `id` makes the name unique.
    package init(_ command: OneOffCommand, of service: Service, id: ObjectID, in store: ObjectStore) throws(SwarmError)
    {
        try self.init(command, of: service, id: id, in: store) {
            OneOffCheck(store: store).writer(of: service, beside: [$0])
        }
    }

    /// The job of the service's release command, which takes the place of the image's entry point too.
    init(releaseOf service: Service, id: ObjectID, in store: ObjectStore) throws(SwarmError) {
        let text: String? = service.spec.options.releaseCommand
        var command = OneOffCommand(text.map(Self.arguments) ?? [])
        command.entrypoint = ""
        try self.init(command, of: service, id: id, in: store) {
            OneOffCheck(store: store).writer(beforeReleaseOf: service, beside: [$0])
        }
        spec.name = "\(service.spec.name.prefix(48))-release-\(id.prefix(6))"
        spec.labels?[ServiceSpec.releaseCommandLabel] = text
    }

    /// A path with plain words needs no shell, which many images lack.
    private static func arguments(_ text: String) -> [String] {
        let isPlain: Bool =
            text.hasPrefix("/") && text.allSatisfy { $0.isLetter || $0.isNumber || " /._-:=,@+".contains($0) }
        return isPlain ? text.split(separator: " ").map(String.init) : ["/bin/sh", "-c", text]
    }

    /// `writer` names what keeps the command from writing to a storage.
    private init(
        _ command: OneOffCommand, of service: Service, id: ObjectID, in store: ObjectStore,
        writer: (WritableStorage) -> String?
    ) throws(SwarmError) {
        let name: String = service.spec.name
        guard !service.spec.isExternal else {
            throw SwarmError(.invalidArgument, "cannot run a command of service \(name): it has no image")
        }
        guard !service.spec.isSidecar else {
            throw SwarmError(
                .invalidArgument,
                "cannot run a command of sidecar \(name): it would not have its partner's network. Use `service exec`")
        }
        guard !command.arguments.isEmpty else { throw SwarmError(.invalidArgument, "the command is missing") }
        var labels: [String: String] = (service.spec.labels ?? [:]).filter { key, _ in
            key == StackLabel.namespace || Self.keptOptions.contains { key.hasPrefix(ServiceOptionTable.prefix + $0) }
        }
        labels[ServiceSpec.runOfLabel] = name
        // It has no clients to wait for, and a cancelled migration must stop at once.
        for key in ["drain.min", "drain.timeout"] { labels[ServiceOptionTable.prefix + key] = "0s" }
        spec = ServiceSpec(
            name: "\(name.prefix(52))-run-\(id.prefix(6))", labels: labels, taskTemplate: service.spec.taskTemplate,
            mode: ServiceMode(replicatedJob: ReplicatedJobMode()), endpointSpec: EndpointSpec(mode: "dnsrr"))
        spec.taskTemplate.networks = service.spec.attachments.map { NetworkAttachmentConfig(target: $0.target) }
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        // A full node must still take a migration. The limits stay.
        spec.taskTemplate.resources?.reservations?.nanoCPUs = nil
        spec.taskTemplate.resources?.reservations?.memoryBytes = nil
        let model: SwarmTask = Self.model(of: service, id: id, in: store)
        let template = TaskTemplate(model, hostname: store.nodes[model.nodeID ?? ""]?.displayName ?? "")
        spec.taskTemplate.containerSpec = try Self.container(command, model.spec.containerSpec, template)
        try mountStorage(of: service, like: model, in: store, writer: writer)
        if let sidecar = store.sidecars(of: service).first {
            warnings.append(
                "the command runs without the sidecar \(sidecar.spec.name). If it needs that, use `service exec`")
        }
    }

    /// A task of the service's first slot, on the node where that has last run.
    private static func model(of service: Service, id: ObjectID, in store: ObjectStore) -> SwarmTask {
        let last: SwarmTask? = store.tasks(ofService: service.id).filter { $0.status.startedContainer != nil }.min {
            ($0.status.state.isTerminal ? 1 : 0, $0.slot ?? 0, $1.createdAt)
                < ($1.status.state.isTerminal ? 1 : 0, $1.slot ?? 0, $0.createdAt)
        }
        let placement: PlacementState? = service.placementState
        return SwarmTask(
            id: id, spec: service.spec.taskTemplate, serviceID: service.id,
            slot: service.spec.isGlobal ? nil : last?.slot ?? (service.spec.isJob ? 0 : 1),
            nodeID: last?.nodeID ?? placement?.slotNodes?["1"] ?? placement?.volumeNodes?["1"],
            serviceName: service.spec.name, serviceLabels: service.spec.labels)
    }

    private static func container(
        _ command: OneOffCommand, _ own: ContainerSpec?, _ template: TaskTemplate
    ) throws(SwarmError) -> ContainerSpec {
        func literal(_ text: String) -> String { text.replacing("{{", with: "{{\"{{\"}}") }
        var container: ContainerSpec = own ?? ContainerSpec()
        let expanded: ContainerSpec = try template.expand(container)
        // The job has another name and slot than the service.
        let inherited: [String] = zip(container.env ?? [], expanded.env ?? []).map { entry, value in
            entry.contains(".Service.") || entry.contains(".Task.Slot") ? literal(value) : entry
        }
        container.env = inherited + (command.environment ?? []).map(literal)
        (container.mounts, container.args, container.hostname) = (expanded.mounts, command.arguments, nil)
        container.command = command.entrypoint.map { [$0] } ?? container.command
        if command.entrypoint == "" { (container.command, container.args) = (command.arguments, nil) }
        (container.user, container.dir) = (command.user ?? container.user, command.directory ?? container.dir)
        (container.tty, container.openStdin) = (command.hasTerminal, command.takesInput)
        container.labels = container.labels?.filter { $0.key == StackLabel.namespace }
        container.healthcheck = HealthConfig(test: ["NONE"])
        return container
    }

    /// Sends the job to the data, and takes the write access from what has another writer.
    private mutating func mountStorage(
        of service: Service, like model: SwarmTask, in store: ObjectStore, writer: (WritableStorage) -> String?
    ) throws(SwarmError) {
        let mounts: [Mount] = spec.taskTemplate.containerSpec?.mounts ?? []
        guard mounts.contains(where: \.outlivesTask) else { return }
        let records: [TrackedVolume] = store.trackedVolumes(of: service, slot: model.slot ?? 1).compactMap {
            store.volumes[$0]
        }
        if let lost = records.first(where: store.isLost) {
            throw SwarmError(
                .failedPrecondition,
                "cannot run the command: volume \(lost.name) is out of reach. See `swarmctl volume status \(lost.name)`"
            )
        }
        for (index, mount) in mounts.enumerated() {
            guard let own = records.first(where: { $0.claim.namedVolume != nil && $0.claim.path == mount.mountPoint })
            else { continue }
            spec.taskTemplate.containerSpec?.mounts?[index].source = own.name
        }
        let home: ObjectID? = store.home(of: service, slot: model.slot ?? 1)?.node
        if let node = home ?? records.compactMap(\.node).first ?? model.nodeID, store.nodes.contains(node) {
            spec.taskTemplate.placement = Placement(constraints: ["node.id==\(node)"])
        } else if mounts.contains(where: { $0.isLocalVolume || WritableStorage($0)?.isLocal == true }),
            store.nodes.count(where: { $0.satisfies(service.spec.taskTemplate.placement) }) > 1
        {
            warnings.append(
                "no node is known to have the service's data, so the command may run on another one than its tasks: "
                    + "constrain the service to its node")
        }
        for (index, mount) in mounts.enumerated() {
            guard let storage = WritableStorage(mount), let other = writer(storage) else { continue }
            spec.taskTemplate.containerSpec?.mounts?[index].readOnly = true
            warnings.append(
                "\(storage.target) is read-only, because \(other) writes to it. To write there, use `service exec`, "
                    + "or stop that writer first")
        }
    }
}
