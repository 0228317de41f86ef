import Consensus
import Store
import SwarmCore
import SwarmModel

/// Nodes come, change their roles, and go.
extension RequestHandler {
    func removeNode(_ id: ObjectID, force: Bool, isWiped: Bool) throws(SwarmError) -> Outcome {
        guard let node = store.nodes[id] else { throw notFound("node", id) }
        if node.spec.role == "manager" {
            let text =
                "node \(id) is a cluster manager and is a member of the raft cluster. "
                + "It must be demoted to worker before removal"
            throw Self.rpc(.failedPrecondition, text)
        }
        if isTargetVoting, !unreachable.contains(id) {
            let text =
                "node \(id) is a member of the raft cluster until its demotion completes, and the quorum may need its "
                + "vote. Try again when \"node ls\" shows no manager status for it"
            throw Self.rpc(.failedPrecondition, text)
        }
        if node.status.state == "ready" && !force {
            throw Self.rpc(.failedPrecondition, "node \(id) is not down and can't be removed")
        }
        if !force {
            if !node.status.hasLeft, let fence = store.tasks(onNode: id).first(where: \.mayHoldLease)?.activeFence {
                throw Self.rpc(.failedPrecondition, fence.waitText(node: node.displayName))
            }
            do throws(SwarmError) { try Retirement.checkRemoval(of: node, in: store) } catch {
                throw Self.rpc(error.code, error.message)
            }
        }
        var actions: [StoreAction] = [.remove(.node, id)]
        let losesKeys = node.isLostManager && !isWiped
        if var cluster = store.cluster {
            cluster.expel(id, at: time)
            if losesKeys { cluster.lostKeys = LostKeys(node: node.displayName, after: cluster.lostKeys) }
            actions.append(.update(.cluster(cluster)))
        }
        let warning =
            "node \(node.displayName) was a manager and did not leave, so it may still have the swarm's keys. Its "
            + "removal replaces both join tokens"
        return Outcome(actions: actions, response: losesKeys ? .created(id, warnings: [warning]) : .done)
    }

    func joinSwarm(_ join: NodeJoin) throws(SwarmError) -> Outcome {
        guard store.cluster != nil else { throw SwarmError(.unavailable, "This node is not part of a swarm") }
        guard ["worker", "manager"].contains(join.role),
            ["active", "pause", "drain"].contains(join.availability)
        else {
            throw SwarmError(.invalidArgument, "invalid role or availability of a joining node")
        }
        guard join.description.resources.isOffer else {
            throw SwarmError(.invalidArgument, "node \(join.nodeID) offers a negative amount of a resource")
        }
        if var known = store.nodes[join.nodeID] {
            (known.description, known.status.addr) = (join.description, join.address)
            let actions: [StoreAction] = known == store.nodes[join.nodeID] ? [] : [.update(.node(known))]
            return Outcome(actions: actions, response: .created(join.nodeID))
        }
        // What a node says of itself may come after its removal. It would be a member again whom no other one hears.
        guard store.cluster?.removedNodes?[join.nodeID] == nil else {
            throw SwarmError(
                .permissionDenied,
                "node \(join.nodeID) was removed from the swarm; run \"swarm leave\" on it and join again")
        }
        guard join.description.featureLevel >= store.featureLevelInUse else {
            let reason = NodeLevels.refusal(of: join.description.featureLevel, in: store)
            throw SwarmError(.failedPrecondition, "cannot join: \(reason)")
        }
        if join.role == "manager" {
            try checkRoom(beside: store.nodes.sorted.filter { $0.spec.role == "manager" }, or: "join as a worker")
        }
        var node = Node(id: join.nodeID)
        node.spec = NodeSpec(role: join.role, availability: join.availability)
        node.description = join.description
        node.status = NodeStatus(state: "unknown", addr: join.address)
        return Outcome(actions: [.create(.node(node))], response: .created(node.id))
    }

    /// Consensus takes no more members: one manager too many would wait for its part for ever.
    private func checkRoom(beside managers: [Node], or advice: String) throws(SwarmError) {
        guard managers.count >= ClusterConfiguration.votersMax else { return }
        throw Self.rpc(
            .failedPrecondition,
            "a swarm has at most \(ClusterConfiguration.votersMax) managers: demote one first, or \(advice)")
    }

    /// Refuses a change of role that could not be carried out or would leave the managers without a majority.
    func checkRoleChange(of node: Node, to role: String, _ managers: [Node]) throws(SwarmError) {
        guard role != node.spec.role else { return }
        let isDown = node.status.state == "down"
        if role == "manager", isDown || unreachable.contains(node.id) {
            let state = isDown ? "is down" : "does not answer"
            throw Self.rpc(
                .failedPrecondition,
                "node \(node.id) \(state) and can't be promoted: start swarmd there, or promote another node")
        }
        if role == "manager" { try checkRoom(beside: managers, or: "leave it a worker") }
        guard role == "worker" else { return }
        // Who was promoted and does not vote yet may never come to it.
        let others = managers.filter { $0.id != node.id && voters?.contains($0.id) != false }
        let reachable = others.filter { $0.status.state != "down" && !unreachable.contains($0.id) }
        if reachable.count <= others.count / 2 {
            let advice =
                others.isEmpty
                ? "the other managers do not vote yet; wait a few seconds until they do"
                : "bring the other managers back first, or promote more nodes"
            throw Self.rpc(
                .failedPrecondition,
                "can't remove member from the raft: this would result in a loss of quorum; \(advice)")
        }
    }
}
