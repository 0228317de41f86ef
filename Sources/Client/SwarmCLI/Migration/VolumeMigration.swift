import SwarmModel

/// Decides what the user must do about a service's volumes and binds.
///
/// An inventory has only the volumes of the manager that was queried.
struct VolumeMigration {
    let source: SwarmInventory
    let target: SwarmInventory

    /// The volumes that were created by hand with a driver or options, and are not here yet.
    ///
    /// The service's specification only names them, so its tasks would write to an empty local volume instead.
    func missingDefinitions(of service: Service) -> [String] {
        let names = (service.spec.taskTemplate.containerSpec?.mounts ?? []).filter {
            $0.type == "volume" && Self.isPlain($0.volumeOptions?.driverConfig)
        }.compactMap(\.source)
        return Set(names).sorted().filter { name in
            guard let wanted = source.volumes[name], !Self.isPlain(wanted) else { return false }
            guard let present = target.volumes[name] else { return true }
            return wanted.name == "local" ? present != wanted : present.name == "local"
        }
    }

    func steps(for services: [Service]) -> [String] {
        var (local, steps) = ([String: Set<String>](), [String]())
        for service in services {
            let nodes = source.tasks(of: service).compactMap(source.node(of:))
            let staysOnItsHosts = !nodes.isEmpty && nodes.allSatisfy { target.nodes.contains(where: $0.isSameMachine) }
            steps += missingDefinitions(of: service).map(definitionStep)
            for path in MissingData(of: service, as: service.spec, from: source, to: target).unnamedPaths {
                steps.append(
                    "Service \(service.spec.name) has data in an unnamed volume at \(path), which ends with its task. "
                        + "Save it with `docker cp` or a dump, and load it once the service runs here.")
            }
            for mount in source.mounts(of: service) {
                switch SharedData.storage(of: mount) {
                case .localVolume:
                    for name in names(of: mount) { local[name, default: []].formUnion(nodes.map(\.hostName)) }
                case .hostPath(let path) where !staysOnItsHosts:
                    steps.append("Provide \(path) on the nodes that will run service \(service.spec.name).")
                case .remote:
                    guard let driver = mount.volumeOptions?.driverConfig?.name, !["", "local"].contains(driver) else {
                        continue
                    }
                    steps.append("Run the volume plugin \(driver) on the nodes. Managed plugins are not supported.")
                case .none where mount.type == "volume" && (mount.source ?? "").isEmpty:
                    steps.append(
                        "The anonymous volume at \(mount.mountPoint) of service \(service.spec.name) is not copied. "
                            + "Save what you need from it with `docker cp`.")
                default: continue
                }
            }
        }
        return local.sorted { $0.key < $1.key }.map(copyStep) + steps
    }

    private static func isPlain(_ driver: Driver?) -> Bool {
        ["", "local"].contains(driver?.name ?? "") && driver?.options?.isEmpty != false
    }

    /// For a template, the volumes that it may have produced, and the template itself for those on other nodes.
    private func names(of mount: Mount) -> [String] {
        let name = mount.source ?? ""
        guard let start = name.firstRange(of: "{{"), let end = name.ranges(of: "}}").last else { return [name] }
        let (prefix, suffix) = (name[..<start.lowerBound], name[end.upperBound...])
        guard !prefix.isEmpty || !suffix.isEmpty else { return [name] }
        return [name] + source.volumes.keys.filter { $0.hasPrefix(prefix) && $0.hasSuffix(suffix) }
    }

    private func definitionStep(_ name: String) -> String {
        var words = ["swarmctl", "volume", "create", "--driver", source.volumes[name]?.name ?? "local"]
        let options = source.volumes[name]?.options ?? [:]
        let shown = Redaction.credentials(in: options)
        let isMasked = shown != options
        for (key, value) in shown.sorted(by: { $0.key < $1.key }) { words += ["--opt", "\(key)=\(value)"] }
        let existing = target.volumes[name] == nil ? "" : " Remove the other volume of that name first."
        return "Create volume \(name) on each node that needs it and on this manager, then repeat the migration."
            + existing + (isMasked ? " `docker volume inspect` shows the masked values." : "") + "\n"
            + MigrationAdvice.command(words + [name])
    }

    private func copyStep(_ name: String, hosts: Set<String>) -> String {
        let place = hosts.isEmpty ? "each node that has it" : MigrationAdvice.list(Array(hosts))
        if target.copies(ofVolume: name) > 0, !name.contains("{{") {
            return "Check that volume \(name) has the current data on \(place). This swarm has it already."
        }
        let isTemplate = name.contains("{{")
        let word = isTemplate ? "VOLUME" : name
        let (read, write) = (MigrationAdvice.command([word + ":/data:ro"]), MigrationAdvice.command([word + ":/data"]))
        let subject = isTemplate ? "each volume made from \(name)" : "volume \(name)"
        var step = "Copy the data of \(subject) on \(place) while no task uses it. Then repeat the migration, "
        step += "which starts its services on that node. If a service waits here, `swarmctl volume start-empty "
        step += "\(word)` starts it without the data."
        if !isTemplate, source.volumes[name] == nil {
            step += " If `docker volume inspect` shows options or a plugin there, create it the same way instead."
        }
        return step + "\ndocker run --rm --log-driver none -v \(read) busybox tar -C /data -c . | "
            + "swarmctl run --rm -i -v \(write) busybox tar -C /data -x"
    }
}
