import Reports
import Scheduling
import SwarmModel

extension Requirement {
    /// The name of the filter in JSON.
    var filter: String {
        switch self {
        case .availability: "availability"
        case .nanoCPUs: "cpu"
        case .memory: "memory"
        case .generic: "generic-resource"
        case .devices: "devices"
        case .plugin: "plugin"
        case .runtime: "runtime"
        case .constraint: "constraint"
        case .platform: "platform"
        case .hostPort: "host-port"
        case .maxReplicas: "max-replicas"
        case .with: "placement-with"
        case .avoid, .alone: "placement-avoid"
        case .slotNode: "sticky-slot"
        case .volume: "volume"
        }
    }

    /// What is wrong with the nodes that do not meet the requirement.
    var failure: String {
        switch self {
        case .availability: "not available"
        case .nanoCPUs: "not enough CPU"
        case .memory: "not enough memory"
        case .generic(let kind, _): "not enough \(kind)"
        case .devices(let claims): "devices \(claims.text) missing or reserved"
        case .plugin(let plugin): "no \(plugin.type.lowercased()) driver \(plugin.name)"
        case .runtime(let name): "no runtime \(name)"
        case .constraint(let text): "constraint \(text) not met"
        case .platform: "unsupported platform"
        case .hostPort(let port): "port \(port.text) in use"
        case .maxReplicas: "replica limit reached"
        case .with: "placement.with not met"
        case .avoid, .alone: "placement.avoid not met"
        case .slotNode: "not the slot's node"
        case .volume(let name): "no volume \(name)"
        }
    }

    func remedy(for service: String, _ context: ExplainContext) -> String {
        func update(_ flags: String) -> String { context.update(service, flags) }
        switch self {
        case .availability:
            return "Bring a node back, or activate one with `swarmctl node update --availability active NODE`."
        case .nanoCPUs: return "Reserve less with \(update("--reserve-cpu CPUS")), or add a node."
        case .memory: return "Reserve less with \(update("--reserve-memory BYTES")), or add a node."
        case .generic(let kind, _): return "Add a node that offers \(kind), or stop a task that holds it."
        case .devices: return "Stop a task that holds the devices, or check a node's CDI files with `swarmctl doctor`."
        case .plugin(let plugin): return "Install the driver \(plugin.name) on a node, or use another driver."
        case .runtime(let name):
            return "Start a node with `swarmd --add-runtime \(name)=PATH`, or choose another runtime with "
                + "\(update("--container-runtime NAME"))."
        case .constraint(let text):
            let removal = update("--constraint-rm \(Wording.quoted(text))")
            guard let constraint = try? PlacementConstraint(text), constraint.isEqual,
                let label = constraint.label(after: "node.labels.")
            else { return "Add a node that meets the constraint, or remove it with \(removal)." }
            let pair = Wording.quoted("\(label)=\(constraint.value)")
            return "Label a node with `swarmctl node update --label-add \(pair) NODE`, or run \(removal)."
        case .platform: return "Use an image that is built for the nodes' platform, or add a node of the image's."
        case .hostPort: return "A node can publish a host-mode port once: use another port or mode=ingress."
        case .maxReplicas: return "Raise the limit with \(update("--replicas-max-per-node N")), or add a node."
        case .with(let other):
            return "Run \(context.serviceName(other)) on a node that suits both services, or remove the rule with "
                + "\(update("--label-rm \(ServiceOptionTable.prefix)placement.with"))."
        case .avoid(let other, let isOwnRule):
            let rival = context.serviceName(other)
            let change =
                isOwnRule
                ? "remove the rule with \(update("--label-rm \(ServiceOptionTable.prefix)placement.avoid"))"
                : "change placement.avoid of \(rival), which names this service"
            return "Make room with `swarmctl service rebalance \(Wording.quoted(rival))`, or \(change)."
        case .alone:
            return "Add a node, or remove the rule with "
                + "\(update("--label-rm \(ServiceOptionTable.prefix)placement.avoid"))."
        case .slotNode: return "Give the slot another node with `swarmctl service reassign`."
        case .volume(let name):
            return "Run `swarmctl volume create` for \(name) on another node, with the options that `volume inspect` "
                + "shows. Or put them into the service's mount, so that each node creates it."
        }
    }
}

extension PlacementConstraint {
    fileprivate func label(after prefix: String) -> String? {
        key.lowercased().hasPrefix(prefix) ? String(key.dropFirst(prefix.count)) : nil
    }

    /// What the node has under the constraint's key.
    func actualValue(on node: Node) -> String {
        let value: String?
        switch key.lowercased() {
        case "node.id": value = node.id
        case "node.hostname": value = node.description.hostname
        case "node.role": value = node.spec.role
        case "node.platform.os": value = node.description.platform.os
        case "node.platform.arch": value = node.description.platform.architecture
        case "node.ip": value = node.status.addr
        default:
            if let label = label(after: "node.labels.") {
                value = node.spec.labels[label]
            } else if let label = label(after: "engine.labels.") {
                value = node.description.engine.labels?[label]
            } else {
                return "\(key) is not a known attribute of nodes"
            }
        }
        return value.map { "\(key) is \"\($0)\"" } ?? "\(key) is not set"
    }
}

extension PortConfig {
    var text: String { "\(publishedPort ?? 0)/\(effectiveProtocol)" }
}

extension Platform {
    var text: String {
        [os, architecture.map { Platform.normalized(architecture: $0) }].compactMap(\.self).joined(separator: "/")
    }
}
