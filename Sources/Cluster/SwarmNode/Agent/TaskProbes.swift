import Dispatching
import Execution
import SwarmCore
import SwarmModel

/// The probes that run for the tasks of this node.
struct TaskProbes: Sendable {
    private var targets: [ObjectID: ProbeTarget] = [:]

    /// Returns nil if the task's probe stays as it is.
    mutating func update(_ id: ObjectID, to probe: (target: ProbeTarget, readiness: Readiness)?) -> ProbeChange? {
        guard targets[id] != probe?.target else { return nil }
        targets[id] = probe?.target
        return probe.map { .set(id: id, $0.target, $0.readiness) } ?? .remove(id: id)
    }
}

extension AgentMachine {
    /// Nil if the task has no probe, has no process yet, or is draining.
    func probe(of id: ObjectID, for purpose: ProbePurpose) -> (target: ProbeTarget, readiness: Readiness)? {
        guard let machine = machines[id], machine.isProbed, let task = tasks[id],
            purpose != .handOver || task.isHandingOver == true && machine.status.claimsPrimary,
            let settings = ProbeSettings(task.options, for: purpose),
            let owner = networkOwner(of: task, machine.containerID)
        else { return nil }
        let namespace: String? =
            switch networkMode(task) {
            case "host": nil
            case "none": "/proc/\(machine.status.containerStatus?.pid ?? 0)/ns/net"
            default: facts.namespaceDirectory + "/" + owner.containerID
            }
        let addresses: [String] = probeAddresses(of: owner.task, owner.containerID)
        let target = ProbeTarget(
            name: task.displayName, serviceID: task.serviceID ?? "", stack: stack(ofTask: id),
            location: .container(id: machine.containerID, namespace: namespace, addresses: addresses),
            settings: settings)
        guard purpose == .readiness else {
            return (target, purpose == .primary && machine.status.claimsPrimary ? .ready : .notReady)
        }
        guard machine.status.state == .running else { return (target, .starting) }
        return (target, machine.failsProbe ? .notReady : .ready)
    }

    /// The addresses that the task's server may listen on, beside loopback.
    func probeAddresses(of task: SwarmTask, _ containerID: String) -> [String] {
        var addresses: [String] = localAddresses[containerID].map { [$0.description] } ?? []
        for attachment in overlayAttachments(task) {
            guard let address = attachment.addresses?.first?.address else { continue }
            addresses.append(address.description)
            if let mapping = assignment?.networks.first(where: { $0.id == attachment.network.id })?.ipv6Mapping {
                addresses.append(mapping.address(for: address).description)
            }
        }
        return addresses
    }
}
