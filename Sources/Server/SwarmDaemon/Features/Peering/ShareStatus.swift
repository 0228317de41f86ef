import Peering
import Store
import SwarmCore
import SwarmModel

/// One item of a service's `peer.share`, as the managers see it.
struct ShareStatus: Encodable, Sendable {
    var service: String
    var peer: String
    var share: Share
    var state: SharePlan.State

    enum CodingKeys: String, CodingKey { case service = "Service", peer = "Peer", share = "Share", state = "State" }

    static func list(_ specs: [ServiceSpec], in store: ObjectStore) -> [ShareStatus] {
        let directory: PeerDirectory = PeerStore.directory(in: store)
        return specs.flatMap { (spec: ServiceSpec) -> [ShareStatus] in
            let plan: SharePlan = SharePlan(
                spec.options.peerShare, service: spec.name, stack: spec.labels?[StackLabel.namespace], in: directory)
            return plan.parts.map {
                ShareStatus(service: spec.name, peer: $0.wanted.peer, share: $0.wanted.share, state: $0.state)
            }
        }
    }

    /// Says which connections will stay in this swarm.
    static func warnings(about spec: ServiceSpec, in store: ObjectStore) -> [String] {
        var found: [String] = list([spec], in: store).filter { $0.state != .active }.map {
            "sends nothing to \($0.peer) for now (\($0.state.rawValue)): check `swarmctl peer ls` in both swarms"
        }
        let labels: [String: String] = spec.labels ?? [:]
        if spec.endpointSpec?.ports?.isEmpty == false {
            found.append("does not cover its published ports: put the edge or a proxy in front of it")
        }
        if labels["traefik.enable"] == "true",
            (labels["traefik.swarm.lbswarm"] ?? labels["traefik.docker.lbswarm"]) != "true"
        {
            found.append("does not cover the edge's connections: add the label traefik.swarm.lbswarm=true")
        }
        return found.map { "service \(spec.name): peer.share \($0)" }
    }
}
