import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel

/// What a leader sees of the cluster around it.
struct ClusterView: Sendable {
    var nodeID: ObjectID
    /// Nodes that gossip holds for dead or gone.
    var dead: Set<ObjectID>
    /// Those of them that said farewell, and this node once it leaves.
    var left: Set<ObjectID>
    var configuration: ClusterConfiguration
    var isForced: Bool
    /// `host:port` of managers, as they say themselves.
    var managerAddresses: [ObjectID: String] = [:]
    /// Nodes whose machine is there and whose daemon is not.
    var absent: Set<ObjectID> = []
    /// Nodes that gossip hears, if only through others.
    var alive: Set<ObjectID> = []
    /// Nodes whose machine refuses connections to the daemon.
    var exited: Set<ObjectID> = []

    func liveness(of node: ObjectID) -> Dispatcher.Liveness {
        if dead.contains(node) { return .dead }
        if absent.contains(node) { return .absent }
        return alive.contains(node) ? .alive : .unknown
    }
}

extension ManagerMachine {
    /// Brings the nodes' status, and the roles of those that left, to what sessions and gossip say.
    mutating func nodeActions(_ view: ClusterView, at now: Instant, time: Timestamp) -> [StoreAction] {
        let store = pipeline.store
        if let due = checkNodesAt, due <= now { nodesToCheck = .all }
        if case .all = nodesToCheck { checkNodesAt = nil }
        let nodes = nodesToCheck.nodes(in: store)
        nodesToCheck = .none
        var actions: [StoreAction] = []
        let gone = view.left.union(store.nodesDown.map(\.id) + [view.nodeID])
        let isMassOutage = dispatcher.countSilent(
            store.nodes.ids.filter { !gone.contains($0) }, at: now, liveness: view.liveness)
        for node in nodes {
            var wanted = node
            let liveness = view.liveness(of: node.id)
            let isDead = liveness == .dead
            wanted.description.featureLevel = levels.level(of: node.id, in: store)
            let mayBeBusy = node.status.state == "ready" && !isDead && !view.exited.contains(node.id)
            let excusedUntil = mayBeBusy ? dispatcher.endOfAllowance(of: node.id, at: now) : nil
            let isOutdated = levels.check(node.id, in: store)
            if isOutdated {
                dispatcher.endSession(of: node.id)
                wanted.status.state = "down"
                wanted.status.message = NodeLevels.refusal(of: wanted.description.featureLevel, in: store)
            } else if node.id == view.nodeID {
                // Also when it went down in the log of a leader that was given up since.
                if node.status.state != "ready" { (wanted.status.state, wanted.status.message) = ("ready", nil) }
            } else if let excusedUntil, !view.left.contains(node.id) {
                checkNodesAt = min(checkNodesAt ?? excusedUntil, excusedUntil)
            } else {
                let presence = dispatcher.presence(of: node.id, liveness, at: now)
                let due = dispatcher.nextChange(of: node.id, liveness, at: now)
                if due > now { checkNodesAt = checkNodesAt.map { min($0, due) } ?? due }
                if view.left.contains(node.id) {
                    (wanted.status.state, wanted.status.message) = ("down", NodeStatus.leftMessage)
                } else {
                    switch presence {
                    case .present: (wanted.status.state, wanted.status.message) = ("ready", nil)
                    case .doubted where node.status.state == "ready":
                        wanted.status.state = "unknown"
                        wanted.status.message =
                            isDead ? "the node does not answer" : "no heartbeat for a few seconds"
                    case .doubted where node.status.state == "unknown" && isMassOutage && isDead:
                        wanted.status.message = "most nodes do not answer, so the leader waits longer"
                    case .silent where node.status.state != "down":
                        wanted.status.state = "down"
                        wanted.status.message = isDead ? "the node does not answer" : "heartbeat failure"
                    case .silent, .doubted, .unknown: break
                    }
                }
            }
            if wanted.status.state == "ready" {
                wanted.status.expiredDelay = nil
                if node.status.state != "ready", !store.tasks(onNode: node.id).isEmpty {
                    wanted.status.returnedAt = time
                }
            } else if isDead || wanted.status.state == "down" {
                let silence = isOutdated || view.left.contains(node.id) ? nil : dispatcher.outage(of: node.id, at: now)
                wanted.status.expiredDelay = RescheduleDelays(of: node.id, in: store)
                    .expired(after: silence, stored: node.status.expiredDelay)
                let next = now + RescheduleDelays.checkInterval
                checkNodesAt = min(checkNodesAt ?? next, next)
            }
            // Also this leader itself: it may have been elected on its way out, or found nobody to hand over to.
            if view.left.contains(node.id), node.spec.role == "manager",
                view.configuration.keepsQuorum(without: view.left, dead: view.dead)
            {
                wanted.spec.role = "worker"
            }
            if view.isForced, node.id != view.nodeID, node.spec.role == "manager" {
                wanted.demote()
            }
            let isAbsent = liveness == .absent && excusedUntil == nil
            wanted.managerStatus = managerStatus(of: wanted, view, isDead: isDead || isOutdated || isAbsent)
            if wanted != node { actions.append(.update(.node(wanted))) }
        }
        return actions
    }

    /// Ends the fenced tasks that have surely been killed. A node that is ready reports that itself.
    mutating func expiredLeases(
        at now: Instant, time: Timestamp
    ) -> (actions: [StoreAction], questions: [(WitnessMessage, to: ObjectID)]) {
        let store: ObjectStore = pipeline.store
        var silent: [ObjectID] = store.lostNodes
        store.nodes.forEach { if $0.status.state != "ready" { silent.append($0.id) } }
        let earlier: [ObjectID: Inquiry] = exchange(&inquiries, with: [:])
        var actions: [StoreAction] = []
        var questions: [(WitnessMessage, to: ObjectID)] = []
        for node in silent.sorted() {
            let found = leases.expire(
                on: node, lastHeard: dispatcher.lastHeard(node), inquiry: earlier[node], store, at: now, time: time)
            if let next = found.next { checkNodesAt = min(checkNodesAt ?? next, next) }
            actions += found.actions
            guard !found.witnesses.isEmpty else { continue }
            if let open = earlier[node], now - open.sentAt < Inquiry.interval {
                inquiries[node] = open
            } else {
                inquiries[node] = Inquiry(sentAt: now)
                questions += found.witnesses.sorted().map { (.inquiry(about: node, sentAt: now), to: $0) }
            }
        }
        return (actions, questions)
    }

    private func managerStatus(of node: Node, _ view: ClusterView, isDead: Bool) -> ManagerStatus? {
        guard view.configuration.isVoter(NodeMachine.memberID(of: node.id)) else { return nil }
        guard view.configuration.members.count > 1 || node.managerStatus != nil else { return nil }
        let address =
            view.managerAddresses[node.id] ?? node.managerStatus?.addr
            ?? (node.status.addr.map { "\($0):2377" } ?? "")
        let isSelf = node.id == view.nodeID
        return ManagerStatus(
            leader: isSelf ? true : nil, reachability: isDead && !isSelf ? "unreachable" : "reachable",
            addr: address)
    }

    /// The managers that the store asks for, as far as they can be had now; nil when consensus has them already.
    func wantedVoters(_ store: ObjectStore, _ view: ClusterView) -> Set<MemberID>? {
        guard store.cluster != nil, !view.configuration.isJoint else { return nil }
        // Consensus gets no answer from them, whatever became of their machines; nor soon from a leader that leaves.
        let away = view.dead.union(view.absent).union(view.left).union(levels.outdated)
        let silent = Set(away.map { NodeMachine.memberID(of: $0) })
        var voters = view.configuration.voters
        var known: Set<MemberID> = []
        for node in store.nodes.sorted {
            let id = NodeMachine.memberID(of: node.id)
            known.insert(id)
            if node.spec.role == "manager" {
                // Nobody waits for a new manager that is not there, or that the log does not reach.
                guard !voters.contains(id), !silent.contains(id), dispatcher.hasSession(node.id),
                    relays[node.id] == nil, voters.count < ClusterConfiguration.votersMax
                else { continue }
                voters.insert(id)
            } else {
                voters.remove(id)
            }
        }
        voters.formIntersection(known)
        guard !voters.isEmpty, voters != view.configuration.voters || !view.configuration.learners.isEmpty
        else {
            return nil
        }
        // Whoever is silent goes first: it must not stay because a new manager cannot catch up.
        let leaving = view.configuration.voters.subtracting(voters).intersection(silent)
        if !leaving.isEmpty { voters = view.configuration.voters.subtracting(leaving) }
        // One that does not catch up holds up neither the other new ones nor those that leave.
        let newcomers = voters.subtracting(view.configuration.voters).sorted()
        if membershipsInVain > 0, !newcomers.isEmpty {
            voters.subtract(newcomers)
            let steps: [MemberID?] = (voters == view.configuration.voters ? [] : [nil]) + newcomers.map(Optional.some)
            if let next = steps[membershipsInVain % steps.count] { voters.insert(next) }
        }
        guard voters.subtracting(silent).count > voters.count / 2 else { return nil }
        return voters
    }
}
