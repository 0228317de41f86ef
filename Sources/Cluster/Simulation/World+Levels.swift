import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The feature levels of the nodes in a run.
package enum LevelPlan: Sendable {
    case uniform
    /// All nodes start at the base level and are upgraded one at a time, while clients ask for newer features. With
    /// every fifth seed the last node is never upgraded.
    case rollingUpgrade
    /// As `rollingUpgrade`, but old nodes claim the newest level. The checker must notice the consequences.
    case misreported
}

/// A rolling upgrade, and the check that no node is given what its level cannot read.
extension World {
    private static let gatedLabel = "com.swarmd.restart.max-delay"

    /// The level that the node's daemon reports.
    func reportedLevel(of node: Int) -> FeatureLevel {
        plan.levels == .rollingUpgrade ? nodes[node].level : .newest
    }

    /// Whether a request has used a feature that the old nodes lack.
    package var usesNewestLevel: Bool { checker.truth.featureLevelInUse > .base }

    /// Upgrades a node or asks for a newer feature, and schedules the next such step.
    mutating func continueUpgrade() throws(Violation) {
        guard !isCalm else { return }
        schedule(.upgrade, after: milliseconds(200...900))
        let old = nodes.indices.filter { nodes[$0].level < .newest && (seed % 5 != 0 || $0 != nodes.count - 1) }
        guard !old.isEmpty, chance(400) else { return try requestFeature() }
        let node = old[below(old.count)]
        // A node that is leaving is not restarted; it keeps its level.
        guard !checker.leaving.contains(nodes[node].id) else { return }
        note("\(nodes[node].id) is upgraded")
        nodes[node].level = .newest
        guard nodes[node].isUp else { return }
        crash(node)
        schedule(.restart(node: node), after: milliseconds(200...1000))
    }

    private mutating func requestFeature() throws(Violation) {
        // An old daemon has no route for a newer feature.
        let managers = nodes.indices.filter {
            nodes[$0].machine?.isManager == true && nodes[$0].level == .newest && nodes[$0].pausedUntil <= now
        }
        guard !managers.isEmpty else { return }
        let node = managers[below(managers.count)]
        let name = "feature-\(now / 1_000_000)"
        if chance(500), !checker.truth.services.sorted.contains(where: { Self.isGated($0.spec.labels) }) {
            var spec = ServiceSpec(name: name)
            spec.labels = [Self.gatedLabel: "10s"]
            spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
            spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 2))
            try ask(node, .create(name: name), .createService(spec, registryAuth: nil))
        } else if let payload = try? PackedValue(["made": now]) {
            try ask(node, .other, .resource(.create(CustomResourceSpec(kind: "note", name: name, payload: payload))))
        }
    }

    /// After a step: an old node neither holds a newer feature nor is sent one. Snapshots count once they are held.
    func checkLevels(_ node: Int, _ machine: NodeMachine, _ effects: [NodeEffect]) throws(Violation) {
        guard plan.levels != .uniform else { return }
        if nodes[node].level < .newest, StoreImage(machine.store).objects.contains(where: Self.isNewer) {
            throw Violation(text: "\(nodes[node].id) holds an object that its level cannot read")
        }
        for case .send(let message, let route) in effects {
            guard let target = index(of: route.nodeID), nodes.indices.contains(target), nodes[target].level < .newest,
                isNewer(message)
            else { continue }
            throw Violation(text: "\(nodes[node].id) sends \(route.nodeID) a message that its level cannot read")
        }
    }

    /// At rest the store has every running node's true level, so the swarm's level has risen as far as it can.
    func checkRecordedLevels() throws(Violation) {
        guard plan.levels == .rollingUpgrade else { return }
        for node in nodes where node.isUp {
            guard let recorded = checker.truth.nodes[node.id]?.description.featureLevel, recorded != node.level else {
                continue
            }
            throw Violation(text: "\(node.id) has level \(node.level), but the store says \(recorded)")
        }
    }

    private func isNewer(_ message: PeerMessage) -> Bool {
        switch message.withoutFields {
        case .raft(let message, _):
            guard case .append(_, _, let entries, _, _) = message.body else { return false }
            let commands = entries.filter { $0.kind == .command }
            return commands.flatMap { (try? codec.decodeTransaction($0.payload))?.actions ?? [] }.contains { action in
                switch action {
                case .create(let object), .update(let object): Self.isNewer(object)
                case .remove(let kind, _): kind == .resource
                }
            }
        case .toAgent(.update(let update)), .relayToAgent(.update(let update), _):
            if plan.levels == .rollingUpgrade, !update.delta.endpointChanges.isEmpty { return true }
            return update.delta.changed.contains { item in
                if case .task(let task) = item { Self.isNewer(.task(task)) } else { false }
            }
        case .request(_, .resource, _, _): return true
        case .request(_, .createService(let spec, _), _, _): return Self.isGated(spec.labels)
        default: return false
        }
    }

    /// Decided here, not by the gate that is being checked.
    private static func isNewer(_ object: StoreObject) -> Bool {
        switch object {
        case .resource: true
        case .service(let service): isGated(service.spec.labels)
        case .task(let task): isGated(task.serviceLabels)
        case .cluster, .node, .network, .secret, .config: false
        }
    }

    private static func isGated(_ labels: [String: String]?) -> Bool { labels?[gatedLabel] != nil }
}
