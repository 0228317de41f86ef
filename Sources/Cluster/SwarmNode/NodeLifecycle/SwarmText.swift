/// Messages about this node's membership. Clients match on the ones that Docker also has.
package enum SwarmText {
    package static let notManager =
        "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect this node "
        + "to swarm and try again."
    package static let worker =
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run "
        + "this command on a manager node or promote the current node to a manager."
    package static let preparing =
        "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster."
    package static let alreadyMember =
        "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one."
    package static let notMember = "This node is not part of a swarm"
    package static let interrupted =
        "This node failed to restore its swarm state and keeps retrying: see swarmd's log. To discard the state, run "
        + "\"docker swarm leave --force\"."
    package static let changing = "this node is already joining or leaving a swarm; try again"
    package static let removed =
        "this node was removed from its swarm by a manager; use \"swarm join\" to join one again"
    package static let locked =
        "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to "
        + "unlock it."
    package static let damaged =
        "This manager no longer takes part in Raft. If there are other managers, run \"docker node demote\" on one of "
        + "them, wait until \"docker info\" on this node stops showing this error, and run \"docker node "
        + "promote\": the node then gets a new copy of the state. If it is the only manager, stop swarmd, restore "
        + "its whole data directory from a backup, start swarmd, and run \"docker swarm init --force-new-cluster\" "
        + "so that the other nodes accept the older state"
    package static let lockedLeave =
        "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message."
    package static let joinTimeout =
        "Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use "
        + "the \"docker info\" command to see the current swarm status of your node."
}
