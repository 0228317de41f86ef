import SwarmCore
import SwarmModel

/// Reads a service's keys that become an ``AddedSetting``.
///
/// A value that cannot be applied gives a warning and no error, because Docker deploys the file.
struct AddedKeys {
    private(set) var settings: [AddedSetting] = []
    private(set) var warnings: [Diagnostic] = []
    private let service: Value
    private let prefix: String
    private let spec: ServiceSpec

    /// `spec` has all other keys.
    init(_ entry: Value.Entry, _ spec: ServiceSpec) {
        (service, prefix, self.spec) = (entry.value, "services.\(entry.key).", spec)
        readAddresses()
        readSecurityOptions()
        readCPUQuota()
        readNetworkMode()
        readPreStop()
        for (index, mount) in (service["volumes"]?.list ?? []).enumerated() { read(mount, "volumes.\(index)") }
        if let size = service["shm_size"], let text = size.text {
            let bytes: Int64? = try? ByteCount.composeFile.parse(text)
            setOption("container.shm-size", to: bytes.map(String.init) ?? text, size, "shm_size")
        }
    }

    private mutating func add(_ change: AddedSetting.Change, _ value: Value, _ path: String) {
        settings.append(AddedSetting(change: change, path: prefix + path, position: value.position))
    }

    private mutating func ignore(
        _ value: Value, _ path: String, _ reason: String, harm: WarningKind.Harm = .malfunction
    ) {
        let kind: WarningKind = .ignoredKey(String(path.split(separator: ".").last ?? ""), harm)
        warnings.append(Diagnostic(kind, at: value.position, path: prefix + path, "has no effect: \(reason)"))
    }

    private mutating func setOption(_ key: String, to text: String, _ value: Value, _ path: String) {
        guard let row = ServiceOptionTable.row(label: ServiceOptionTable.prefix + key) else { return }
        if let own = spec.labels?[row.label] {
            if !row.agree(own, text) { ignore(value, path, "the option \(key) has another value") }
            return
        }
        do { try row.check(text) } catch { return ignore(value, path, "it \(error.message)") }
        add(.option(key, value: text), value, path)
    }

    private mutating func readAddresses() {
        var items: [(item: PortAddress, value: Value)] = []
        let ports = service["ports"]?.list ?? []
        let onIPv6 = Set(ports.filter { ["", "::", "[::]"].contains($0["host_ip"]?.string ?? "") }.map(Self.name))
        for port in ports {
            guard let value = port["host_ip"], let host = value.string, !["", "::"].contains(host) else { continue }
            let name = Self.name(of: port)
            if host == "0.0.0.0", onIPv6.contains(name) || !isIPv4Only(name) { continue }
            let bracketed: String = host.contains(":") && !host.hasPrefix("[") ? "[\(host)]" : host
            if spec.attachments.contains(where: { $0.target == "host" }) {
                let remedy: String = "bind the server itself to \(host), and remove the port"
                return ignore(value, "ports", "the service is on the host's network, so \(remedy)", harm: .unprotected)
            } else if let item = PortAddress("\(bracketed):\(name)") {
                items.append((item, value))
            } else {
                ignore(
                    value, "ports", "\(host) is not an IP address, so the port is open on all addresses",
                    harm: .unprotected)
            }
        }
        func kind(_ item: PortAddress) -> String { "\(item.host) \(item.isTarget) \(item.transport)" }
        var runs: [(item: PortAddress, value: Value)] = []
        for next in items.sorted(by: {
            (kind($0.item), $0.item.numbers.lowerBound) < (kind($1.item), $1.item.numbers.lowerBound)
        }) {
            // Only the ports of one line are joined, so that each line is adopted by itself.
            if let last = runs.last, last.value.position == next.value.position, kind(last.item) == kind(next.item),
                last.item.numbers.upperBound + 1 >= next.item.numbers.lowerBound
            {
                runs[runs.count - 1].item.numbers = last.item.numbers.lowerBound...next.item.numbers.upperBound
            } else {
                runs.append(next)
            }
        }
        let own: [PortAddress] = spec.options.portAddresses
        for run in runs where !own.contains(run.item) { add(.address(run.item), run.value, "ports") }
    }

    /// Such as `53/udp`, or `:80/tcp` for the port that the swarm chooses for the target 80.
    private static func name(of port: Value) -> String {
        let published: Int128 = port["published"]?.integer ?? 0
        let number: String = published == 0 ? ":\(port["target"]?.integer ?? 0)" : "\(published)"
        return number + "/" + (port["protocol"]?.string.flatMap { $0.isEmpty ? nil : $0.lowercased() } ?? "tcp")
    }

    /// Whether `0.0.0.0` closes the port for IPv6. It must not take the place of a stricter option.
    private func isIPv4Only(_ name: String) -> Bool {
        guard !spec.attachments.contains(where: { $0.target == "host" }), spec.options.publishAddress.isEmpty,
            let item = PortAddress("0.0.0.0:" + name)
        else { return false }
        return !spec.options.portAddresses.contains {
            $0.transport == item.transport && $0.isTarget == item.isTarget && $0.numbers.overlaps(item.numbers)
        }
    }

    private mutating func readSecurityOptions() {
        if let value = service["privileged"], value.bool == true {
            ignore(value, "privileged", "it grants privileges, so use x-swarmd: {container: {privileged: true}}")
        }
        for item in service["security_opt"]?.list ?? [] {
            switch (item.string ?? "").replacing("=", with: ":").lowercased() {
            case "no-new-privileges", "no-new-privileges:true": add(.noNewPrivileges, item, "security_opt")
            case "no-new-privileges:false": break
            default:
                let reason: String =
                    "another profile may grant privileges, so the task has the default seccomp and AppArmor ones"
                ignore(item, "security_opt", reason)
            }
        }
    }

    private mutating func readCPUQuota() {
        guard let quota = service["cpu_quota"] else {
            if let period = service["cpu_period"] {
                ignore(period, "cpu_period", "there is no cpu_quota", harm: .minor)
            }
            return
        }
        guard spec.taskTemplate.resources?.limits?.nanoCPUs == nil else {
            return ignore(quota, "cpu_quota", "cpus sets the limit", harm: .minor)
        }
        guard let time = UInt32(quota.text ?? ""), let period = UInt32(service["cpu_period"]?.text ?? "100000"),
            time >= 1000, (1000...1_000_000).contains(period)
        else { return ignore(quota, "cpu_quota", "it and cpu_period must be at least 1000 microseconds") }
        add(.cpuLimit(Int64(time) * 1_000_000_000 / Int64(period)), quota, "cpu_quota")
    }

    private mutating func readNetworkMode() {
        guard let mode = service["network_mode"], SidecarKeys.networkOwner(of: service) == nil else { return }
        let isAlone: Bool = service["networks"]?.entries?.isEmpty != false && spec.endpointSpec?.ports == nil
        switch mode.string {
        case "none" where isAlone: add(.noNetwork, mode, "network_mode")
        case "none": ignore(mode, "network_mode", "the service has networks or ports", harm: .unprotected)
        case "host": ignore(mode, "network_mode", "it grants privileges, so name the external network host in networks")
        default: ignore(mode, "network_mode", "name a network in networks instead", harm: .minor)
        }
    }

    private mutating func readPreStop() {
        guard let hooks = service["pre_stop"], hooks.list?.isEmpty != true else { return }
        var lines: [String] = []
        for hook in hooks.list ?? [hooks] {
            let words: [String]? = hook["command"]?.list?.compactMap(\.text)
            let quoted: String? = words?.map { "'" + $0.replacing("'", with: #"'\''"#) + "'" }.joined(separator: " ")
            guard hook.entries?.count == 1, let line = quoted ?? hook["command"]?.string else {
                return ignore(hooks, "pre_stop", "a hook can have only a command, which runs as the task's user")
            }
            lines.append(line)
        }
        setOption("drain.pre-stop", to: lines.joined(separator: "\n"), hooks, "pre_stop")
    }

    private mutating func read(_ mount: Value, _ path: String) {
        let target: String? = mount["target"]?.string
        if let value = mount["bind"]?["recursive"], let mode = value.string, mode != "enabled" {
            if mode == "disabled" || ["writable", "readonly"].contains(mode) && mount["read_only"]?.bool == true {
                add(.recursion(target: target, mode: mode), value, path + ".bind.recursive")
            } else {
                ignore(
                    value, path + ".bind.recursive",
                    "use enabled or disabled, or with read_only also writable or readonly")
            }
        }
        if let value = mount["volume"]?["labels"], let entries = value.entries, !entries.isEmpty {
            let labels: [String: String] = Dictionary(entries.map { ($0.key, $0.value.string ?? "") }) { $1 }
            add(.volumeLabels(target: target, labels), value, path + ".volume.labels")
        }
    }
}

extension Project {
    /// For a command that does not translate the project, and so would not see these.
    package var ignoredValues: [Diagnostic] {
        guard dialect != .docker else { return [] }
        return (document["services"]?.entries ?? []).flatMap { AddedKeys($0, ServiceSpec()).warnings }
            + SidecarKeys(document, stack: name).warnings + IneffectiveKeys.warnings(document)
    }
}
