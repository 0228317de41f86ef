import LoadBalancer
import Membership
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Checks that no task gets its stop signal while a live node still routes to it, within the confirmation timeout.
struct RouteCheck {
    /// When the store first said that a running task is to stop.
    private var withdrawnAt: [ObjectID: Int64] = [:]
    /// The last time at which a node started, or another node did not know that its host is alive.
    private var doubtedAt: [ObjectID: Int64] = [:]
    private var boots: [ObjectID: Int] = [:]
    private var index: UInt64 = 0

    /// Must follow every step of a node.
    mutating func observe(
        _ machine: NodeMachine, of node: Int, all nodes: [SimulatedNode], _ truth: ObjectStore, at now: Int64
    ) {
        let (id, boot) = (nodes[node].id, nodes[node].boot)
        if boots.updateValue(boot, forKey: id) != boot { doubtedAt[id] = now }
        // By index, because copying a whole node is expensive.
        for index in nodes.indices where index != node {
            let other: ObjectID = nodes[index].id
            if machine.deadNodes.contains(other) || machine.gossip?.member(other) == nil { doubtedAt[other] = now }
        }
        guard truth.index != index else { return }
        index = truth.index
        truth.tasks.forEach { task in
            // A task that nothing has replaced goes on when its node is back.
            if task.desiredState == .running { withdrawnAt[task.id] = nil }
            guard task.status.state == .running, task.desiredState >= .shutdown, withdrawnAt[task.id] == nil else {
                return
            }
            withdrawnAt[task.id] = now
        }
    }

    func checkSignal(
        to id: ObjectID, all nodes: [SimulatedNode], _ truth: ObjectStore, at now: Int64
    ) throws(Violation) {
        guard let task = truth.tasks[id], task.status.state == .running, task.isAbandoned != true,
            let since = withdrawnAt[id], now - since < DrainSettings.confirmationTimeout.wholeNanoseconds
        else { return }
        let partner: SwarmTask? = truth.tasks[task.partnerID ?? ""].flatMap { partner in
            let runs: Bool = nodes.contains {
                $0.containers.values.contains { $0.task == partner.id && $0.info.state == .running }
            }
            return runs && partner.needsSidecar(task.serviceID) && task.desiredState != .remove ? partner : nil
        }
        for node in nodes where node.isUp && !node.hasLeft && truth.nodes.contains(node.id) {
            // A container that its guard has killed sends nothing, although a paused daemon keeps its network.
            var networking: DesiredNetworking = node.networking
            networking.sandboxes = networking.sandboxes.filter { node.containers[$0.key]?.leaseEnd ?? .max > now }
            guard boots[node.id] == node.boot, doubtedAt[node.id] ?? 0 < since,
                Self.routes(networking, to: partner ?? task)
            else { continue }
            throw Violation(text: "task \(id) is signalled while \(node.id) still routes to it")
        }
    }

    private static func routes(_ networking: DesiredNetworking, to task: SwarmTask) -> Bool {
        (task.networksAttachments ?? []).contains { attachment in
            guard let address = attachment.addresses?.first?.address else { return false }
            if attachment.network.spec.ingress == true {
                return networking.publishedPorts.contains { $0.backends.contains(address) }
            }
            // Only a node's own containers use its virtual addresses.
            let network: ObjectID = attachment.network.id
            return networking.sandboxes.values.contains { $0.interfaces.contains { $0.networkID == network } }
                && networking.networks[network]?.services.contains { $0.backends.contains(address) } == true
        }
    }
}
