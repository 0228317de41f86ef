package import Store
import SwarmCore
package import SwarmModel

/// The paths between nodes on which some tasks depend: to the other tasks of their overlays, and to every node if they
/// have a port on the routing mesh. Replies need the way back, so each path counts in both directions.
package struct PathNeeds {
    /// One check probes at most this many pairs of nodes, which are all pairs of ten nodes.
    package static let maximumPairs = 48
    static let maximumCarriers = 4

    private struct Use {
        var network: Network
        /// The nodes of the tasks, and those with which they exchange packets.
        var hosts: Set<ObjectID>
        var peers: Set<ObjectID>

        /// Every peer is in a pair before any is in a second one.
        var sample: [NodePath] {
            let (hosts, peers): ([ObjectID], [ObjectID]) = (self.hosts.sorted(), self.peers.sorted())
            var pairs: [NodePath] = []
            for offset in hosts.indices {
                for (index, peer) in peers.enumerated() {
                    let host: ObjectID = hosts[(index + offset + 1) % hosts.count]
                    let pair = NodePath(from: min(host, peer), to: max(host, peer))
                    if host != peer, !pairs.contains(pair) { pairs.append(pair) }
                    guard pairs.count < PathNeeds.maximumPairs else { return pairs }
                }
            }
            return pairs
        }
    }

    private let uses: [Use]
    private let ingress: Network?

    package init(of tasks: [SwarmTask], in store: ObjectStore) {
        func isReady(_ node: ObjectID) -> Bool { store.nodes[node]?.status.state == "ready" }
        var hosts: [ObjectID: Set<ObjectID>] = [:]
        // A job may have failed for the lack of a path.
        let placed: [SwarmTask] = tasks.filter(\.isPlaced)
        for task in placed.isEmpty ? tasks.filter({ $0.status.state == .failed }) : placed {
            guard let node = task.nodeID, isReady(node) else { continue }
            for attachment in task.networksAttachments ?? [] { hosts[attachment.network.id, default: []].insert(node) }
        }
        uses = hosts.sorted { $0.key < $1.key }.compactMap { id, nodes -> Use? in
            guard let network = store.networks[id], network.spec.isOverlay else { return nil }
            let peers: Set<ObjectID> =
                network.spec.ingress == true ? Set(store.nodes.ids) : store.liveNodes(onNetwork: id)
            return Use(network: network, hosts: nodes, peers: peers.filter(isReady))
        }
        ingress = uses.isEmpty ? nil : store.networks.sorted.first { $0.spec.ingress == true }
    }

    /// The paths to probe, by the network that carries the probes. `ingress` is on every node, and stands in for all
    /// networks that use its port.
    package var probes: [ObjectID: Set<NodePath>] {
        let samples: [(carrier: ObjectID, pairs: [NodePath])] = uses.map { use in
            let carrier: Network? = ingress?.spec.isEncrypted == use.network.spec.isEncrypted ? ingress : nil
            return ((carrier ?? use.network).id, use.sample)
        }
        var (probes, count): ([ObjectID: Set<NodePath>], Int) = ([:], 0)
        var chosen: [Bool: Set<NodePath>] = [:]
        for index in 0..<Self.maximumPairs {
            for (use, (carrier, pairs)) in zip(uses, samples) where index < pairs.count && count < Self.maximumPairs {
                let pair: NodePath = pairs[index]
                guard probes[carrier] != nil || probes.count < Self.maximumCarriers,
                    chosen[use.network.spec.isEncrypted, default: []].insert(pair).inserted
                else { continue }
                probes[carrier, default: []].formUnion([pair, pair.reversed])
                count += 1
            }
        }
        return probes
    }

    /// The names of the networks that need this path.
    func networks(needing blocked: BlockedPath) -> [String] {
        uses.filter { use in
            (use.network.spec.isEncrypted || blocked.tunnel.publicPort != nil) == (blocked.tunnel.wireGuardPort != nil)
                && [blocked.path, blocked.path.reversed].contains {
                    use.hosts.contains($0.source) && use.peers.contains($0.target)
                }
        }.map(\.network.spec.name)
    }
}

/// A path on which no probe arrived, although both nodes did their part each time.
package struct BlockedPath: Sendable, Equatable {
    package var path: NodePath
    /// The target's end.
    package var tunnel: ProbeAddresses.Tunnel

    package init(_ path: NodePath, to tunnel: ProbeAddresses.Tunnel) { (self.path, self.tunnel) = (path, tunnel) }
}

extension SwarmTask {
    fileprivate var isPlaced: Bool { nodeID != nil && isWanted && !hasEnded && status.state >= .assigned }
}

extension ObjectStore {
    func liveNodes(onNetwork id: ObjectID) -> Set<ObjectID> {
        var found: Set<ObjectID> = []
        forEachTask(onNetwork: id) { if $0.isPlaced, let node = $0.nodeID { found.insert(node) } }
        return found
    }
}
