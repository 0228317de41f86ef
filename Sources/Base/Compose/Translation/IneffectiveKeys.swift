/// Finds keys that have no effect with the value or the neighbours that they have.
///
/// Keys that never have one are marked in the schema instead; see `Row.meaningless`.
struct IneffectiveKeys {
    /// The options of an overlay network that the daemon reads.
    private static let overlayOptions: Set = [
        "com.docker.network.driver.mtu", "com.docker.network.driver.overlay.vxlanid_list", "encrypted",
    ]

    private var found: [Diagnostic] = []

    /// The warnings for a merged document in canonical form.
    static func warnings(_ document: Value) -> [Diagnostic] {
        var check = IneffectiveKeys()
        var (networks, volumes): (Set<String>, Set<String>) = ([], [])
        for service in document["services"]?.entries ?? [] {
            check.service(service.value, "services.\(service.key)")
            let attached = (service.value["networks"]?.entries ?? []).map(\.key)
            networks.formUnion(attached.isEmpty ? ["default"] : attached)
            volumes.formUnion((service.value["volumes"]?.list ?? []).compactMap { $0["source"]?.string })
        }
        check.containerNames(document["services"]?.entries ?? [])
        for (section, used) in [("networks", networks), ("volumes", volumes)] {
            for object in document[section]?.entries ?? [] where object.value["external"]?.bool != true {
                let path = "\(section).\(object.key)"
                if !used.contains(object.key) {
                    let kind: WarningKind = section == "networks" ? .unusedNetwork : .unusedVolume
                    check.add(kind, object.keyPosition, path, "no service uses it, so it is not created")
                } else if section == "networks" {
                    check.network(object.value, path)
                } else {
                    check.note(
                        object.value, path, "x-cluster-spec", "cluster volumes (CSI) are not supported",
                        harm: .unprotected)
                }
            }
        }
        for section in ["secrets", "configs"] {
            for object in document[section]?.entries ?? [] where object.value["external"]?.bool != true {
                check.file(object.value, "\(section).\(object.key)")
            }
        }
        return check.found
    }

    private mutating func add(_ kind: WarningKind, _ position: Position, _ path: String, _ message: String) {
        found.append(Diagnostic(kind, at: position, path: path, message))
    }

    /// Warns if the key is there. `kind` tells it from another key of the same name, or joins several keys.
    private mutating func note(
        _ object: Value?, _ path: String, _ key: String, _ reason: String, harm: WarningKind.Harm = .minor,
        kind: String? = nil
    ) {
        guard let object, object[key] != nil else { return }
        add(.ignoredKey(kind ?? key, harm), object.keyPosition(key), "\(path).\(key)", "has no effect: \(reason)")
    }

    private mutating func service(_ service: Value, _ path: String) {
        note(service, path, "credential_spec", "it is for Windows containers")
        if service["isolation"]?.string != "default" {
            note(service, path, "isolation", "it is for Windows containers")
        }
        for key in ["command", "entrypoint"] where service[key]?.list?.isEmpty == true {
            note(
                service, path, key, "a service cannot clear the image's \(key) with an empty value", harm: .malfunction)
        }
        if service["platform"]?.string?.split(separator: "/").count == 3 {
            add(
                .ignoredKey("platform", .minor), service.keyPosition("platform"), "\(path).platform",
                "the variant is ignored when a node is chosen")
        }
        if service["devices"]?.list?.contains(where: { $0.cdiName == nil }) == true {
            note(
                service, path, "devices", "a path grants privileges, so use x-swarmd: {container: {devices: [...]}}",
                harm: .malfunction)
        }
        if let health = service["healthcheck"] { healthcheck(health, "\(path).healthcheck") }
        if let rollback = service["deploy"]?["rollback_config"], rollback["failure_action"]?.string == "rollback" {
            note(rollback, "\(path).deploy.rollback_config", "failure_action", "a rollback that fails is paused")
        }
        for network in service["networks"]?.entries ?? [] {
            note(network.value, "\(path).networks.\(network.key)", "driver_opts", "attachments have no options")
        }
        for (index, item) in (service["volumes"]?.list ?? []).enumerated() { mount(item, "\(path).volumes.\(index)") }
    }

    /// A container's name matters only as a host name, and only if it is none of the service's own.
    private mutating func containerNames(_ services: [Value.Entry]) {
        guard services.contains(where: { $0.value["container_name"] != nil }) else { return }
        var words: Set<Substring> = []
        for service in services {
            var texts: [Value] = (service.value["environment"]?.entries ?? []).map(\.value)
            for key in ["entrypoint", "command"] { texts += service.value[key]?.list ?? [] }
            for text in texts.compactMap(\.string) {
                let found: [Substring] = text.split { !$0.isLetter && !$0.isNumber && !"._-".contains($0) }
                words.formUnion(found.filter { !text[$0.endIndex...].hasPrefix("://") })
            }
        }
        for service in services {
            guard let name = service.value["container_name"]?.string else { continue }
            let aliases: [Value] = (service.value["networks"]?.entries ?? []).flatMap {
                $0.value["aliases"]?.list ?? []
            }
            guard name != service.key, !aliases.contains(where: { $0.string == name }) else { continue }
            let isUsed: Bool = words.contains(name[...])
            add(
                isUsed ? .containerNameAsHost : .ignoredKey("container_name", .minor),
                service.value.keyPosition("container_name"), "services.\(service.key).container_name",
                "\(name) does not resolve as a host name\(isUsed ? ", but the file seems to use it" : ""); "
                    + "use \(service.key), or add it to the aliases of a network")
        }
    }

    private mutating func healthcheck(_ health: Value, _ path: String) {
        let kind = health["test"]?.list?.first?.string
        if health["disable"]?.bool == true || kind == "NONE" {
            for key in ["interval", "timeout", "retries", "start_period", "start_interval"] {
                note(health, path, key, "the health check is disabled", harm: .harmless)
            }
        } else if let kind, kind != "CMD" && kind != "CMD-SHELL" {
            note(health, path, "test", "a list must begin with CMD, CMD-SHELL or NONE", harm: .malfunction)
        }
    }

    private mutating func mount(_ mount: Value, _ path: String) {
        let type = mount["type"]?.string ?? ""
        if ["npipe", "cluster", "image"].contains(type) {
            add(
                .rejectedMount, mount.position, "\(path).type",
                "no node supports mounts of type \(type), so the tasks will be rejected"
            )
        }
        note(mount, path, "consistency", "it is for Docker Desktop", harm: .harmless)
        if type != "image" { note(mount, path, "image", "the mount's type is \(type)") }
        if type == "volume", (mount["source"]?.string ?? "").isEmpty {
            for key in ["nocopy", "subpath"] { note(mount["volume"], "\(path).volume", key, "the volume has no name") }
        }
    }

    private mutating func network(_ network: Value, _ path: String) {
        if ["", "overlay"].contains(network["driver"]?.string ?? "") {
            for option in network["driver_opts"]?.entries ?? [] where !Self.overlayOptions.contains(option.key) {
                note(
                    network["driver_opts"], "\(path).driver_opts", option.key, "overlay networks have no such option",
                    kind: "networks.driver_opts")
            }
        }
        note(network["ipam"], "\(path).ipam", "options", "the address allocator has no options")
        for (index, pool) in (network["ipam"]?["config"]?.list ?? []).enumerated() {
            note(pool, "\(path).ipam.config.\(index)", "aux_addresses", "use ip_range to keep addresses free")
        }
    }

    private mutating func file(_ object: Value, _ path: String) {
        if (object["driver"]?.string ?? "").isEmpty {
            note(object, path, "driver_opts", "there is no driver", kind: "secrets.driver_opts")
        }
        if let driver = object["template_driver"]?.string, !["", "golang"].contains(driver) {
            add(
                .rejectedTemplate, object.keyPosition("template_driver"), "\(path).template_driver",
                "no node has the template driver \(driver), so tasks that use this will be rejected; use golang")
        }
    }
}
