import CDI
import SwarmCore
import SwarmModel

extension OCISpecification {
    struct Hook: Codable, Sendable, Equatable {
        var path: String
        var args: [String]?
        var env: [String]?
        var timeout: UInt32?
    }

    /// What CDI edits, as it was before. The variables are in the container's record.
    struct Baseline: Codable, Sendable {
        var groups: [UInt32]?
        var mounts: [Mount]
        var nodes: [Device]?
        var rules: [DeviceRule]
    }

    var baseline: Baseline {
        Baseline(
            groups: process.user.additionalGids, mounts: mounts, nodes: linux.devices, rules: linux.resources.devices)
    }

    mutating func restore(_ baseline: Baseline, environment: [String]) {
        (process.env, process.user.additionalGids, mounts, hooks) = (environment, baseline.groups, baseline.mounts, nil)
        (linux.devices, linux.resources.devices) = (baseline.nodes, baseline.rules)
    }

    /// As CDI prescribes, a device's variables, nodes and mounts replace the container's own.
    mutating func apply(_ edits: ContainerEdits) throws(SwarmError) {
        for entry in edits.environment {
            let start: String = entry.prefix { $0 != "=" } + "="
            process.env = process.env.filter { !$0.hasPrefix(start) } + [entry]
        }
        for group in edits.groups where process.user.additionalGids?.contains(group) != true {
            process.user.additionalGids = (process.user.additionalGids ?? []) + [group]
        }
        for node in edits.nodes { try add(node) }
        for mount in edits.mounts { add(mount) }
        for hook in edits.hooks {
            var all: [String: [Hook]] = hooks ?? [:]
            all[hook.stage, default: []].append(
                Hook(
                    path: hook.path, args: hook.arguments.isEmpty ? nil : hook.arguments,
                    env: hook.environment.isEmpty ? nil : hook.environment, timeout: hook.timeoutSeconds))
            hooks = all
        }
    }

    private mutating func add(_ node: ContainerEdits.DeviceNode) throws(SwarmError) {
        let described: Device? = node.number.map {
            Device(path: "", type: $0.type, major: $0.major, minor: $0.minor, fileMode: 0o666, uid: 0, gid: 0)
        }
        guard var device = described ?? GatheredDevices.node(at: node.hostPath) else {
            throw SwarmError(.invalidArgument, "cannot add a CDI device: \(node.hostPath) is not a device node")
        }
        (device.path, device.fileMode) = (node.path, node.fileMode ?? device.fileMode)
        (device.uid, device.gid) = (node.uid ?? process.user.uid, node.gid ?? process.user.gid)
        linux.devices = (linux.devices ?? []).filter { $0.path != device.path } + [device]
        guard device.type != "p", !node.access.isEmpty else { return }
        linux.resources.devices.append(
            DeviceRule(allow: true, type: device.type, major: device.major, minor: device.minor, access: node.access))
    }

    /// It goes after the mounts that would hide it, and before those that it would hide.
    private mutating func add(_ mount: ContainerEdits.Mount) {
        let target: String = ContainerPath.normalized(mount.containerPath)
        mounts.removeAll { $0.destination == target }
        let place: Int = mounts.firstIndex { $0.destination.hasPrefix(target + "/") } ?? mounts.count
        // runc takes a mount for a bind by its options alone.
        let lacksBind: Bool = (mount.type ?? "bind") == "bind" && !mount.options.contains { $0.hasSuffix("bind") }
        mounts.insert(
            Mount(
                destination: target, type: mount.type ?? "bind", source: mount.hostPath,
                options: mount.options + (lacksBind ? ["bind"] : [])), at: place)
    }
}
