import Dispatching
import SwarmNode

/// Gives access to parts of the node machine. Reading one through an optional value would copy all of it.
@NodeLoop
final class MachineHolder {
    var machine: NodeMachine
    private var peers: (revision: Int, list: [NodeRecord.Peer]) = (0, [])

    init(_ machine: NodeMachine) { self.machine = machine }

    var sessionID: SessionID? { machine.session.session }

    /// Cached, because periodic jobs ask for it, and it sorts all members.
    var knownPeers: [NodeRecord.Peer] {
        if peers.revision != machine.peerRevision { peers = (machine.peerRevision, machine.knownPeers) }
        return peers.list
    }
}
