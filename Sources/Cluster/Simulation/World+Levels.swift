import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The feature levels of the nodes in a run.
package enum LevelPlan: Sendable {
    case uniform
    /// All nodes start at the floor and are upgraded one at a time, while an admin tries to confirm the newest level.
    /// With every fifth seed the last node is never upgraded. With every second one a node has a pending change.
    case rollingUpgrade
    /// As `rollingUpgrade`, but old nodes claim the newest level. The checker must notice the consequences.
    case misreported
}

/// A rolling upgrade, and the check that the swarm's level rises only when it may.
extension World {
    /// The level that the node's daemon reports.
    func reportedLevel(of node: Int) -> FeatureLevel {
        plan.levels == .rollingUpgrade ? nodes[node].level : .newest
    }

    /// The programs whose rules the node holds back.
    func heldUserChains(of node: Int) -> [String] {
        plan.levels == .rollingUpgrade && seed % 2 == 0 && node == 0 ? ["iptables-nft"] : []
    }

    package var hasNewestLevel: Bool { checker.truth.featureLevel == .newest }

    /// Upgrades a node or asks for the confirmation, and schedules the next such step.
    mutating func continueUpgrade() throws(Violation) {
        guard !isCalm else { return }
        schedule(.upgrade, after: milliseconds(200...900))
        let old = nodes.indices.filter { nodes[$0].level < .newest && (seed % 5 != 0 || $0 != nodes.count - 1) }
        guard !old.isEmpty, chance(400) else { return try confirmLevel() }
        let node = old[below(old.count)]
        // A node that is leaving is not restarted; it keeps its level.
        guard !checker.leaving.contains(nodes[node].id) else { return }
        note("\(nodes[node].id) is upgraded")
        nodes[node].level = .newest
        guard nodes[node].isUp else { return }
        crash(node)
        schedule(.restart(node: node), after: milliseconds(200...1000))
    }

    /// With every fourth seed, the admin never confirms.
    private var isConfirming: Bool { seed % 4 != 0 }

    private mutating func confirmLevel() throws(Violation) {
        // An old daemon has no route for it.
        let managers = nodes.indices.filter {
            nodes[$0].machine?.isManager == true && nodes[$0].level == .newest && nodes[$0].pausedUntil <= now
        }
        guard isConfirming, !managers.isEmpty, let request = try? LeaderCommand.confirmLevel.request() else { return }
        try ask(managers[below(managers.count)], .other, request)
    }

    /// After a step: the level is the newest only with upgraded nodes, and never past an unconfirmed change.
    func checkLevels(_ node: Int, _ machine: NodeMachine, _ effects: [NodeEffect]) throws(Violation) {
        guard plan.levels != .uniform else { return }
        let store: ObjectStore = machine.store
        if !store.services.isEmpty, store.featureUse?.level != .floor {
            throw Violation(text: "\(nodes[node].id) has services, but no record of the floor")
        }
        guard store.featureLevel == .newest else { return }
        if let old = nodes.first(where: { $0.level < .newest && store.nodes.contains($0.id) }) {
            throw Violation(text: "the swarm has the newest level, although \(old.id) is not upgraded")
        }
        if !isConfirming, store.nodes.count(where: { !$0.description.heldUserChains.isEmpty }) > 0 {
            throw Violation(text: "the swarm has the newest level, although no admin has confirmed its changes")
        }
    }

    /// At rest the store has every running node's true level, and the swarm's level has risen as far as it can.
    func checkRecordedLevels() throws(Violation) {
        guard plan.levels == .rollingUpgrade else { return }
        let store: ObjectStore = checker.truth
        for node in nodes where node.isUp {
            guard let recorded = store.nodes[node.id]?.description.featureLevel, recorded != node.level else {
                continue
            }
            throw Violation(text: "\(node.id) has level \(node.level), but the store says \(recorded)")
        }
        let isFree: Bool = store.featureUse?.confirmed != nil || Exemptions(store).changes().isEmpty
        if isFree, !hasNewestLevel, (try? store.requireUpgradedNodes()) != nil {
            throw Violation(text: "the swarm stays at level \(store.featureLevel) without a reason")
        }
    }
}
