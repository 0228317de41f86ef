package import Reports
package import Store
import SwarmCore
import SwarmModel

/// Says how far the swarm has replaced the root whose key a removed manager may have.
package struct LostKeyReport {
    private enum State {
        case replaced, underWay
        /// The root is the operator's, or an external CA signs with it.
        case kept
        case awaiting(AwaitedNodes)
    }

    private static let ownRootRemedy =
        "make a new root, and run `swarmctl swarm ca --rotate --ca-cert FILE --ca-key FILE`"

    private let store: ObjectStore
    private let state: State

    package init(_ store: ObjectStore) {
        self.store = store
        guard let cluster = store.cluster, let lost = cluster.lostKeys else {
            state = .replaced
            return
        }
        if lost.issuerKey == nil {
            state = .underWay
        } else if lost.issuerKey == cluster.tlsInfo.certIssuerPublicKey {
            state = .kept
        } else {
            state = cluster.rootRotation?.awaited.map(State.awaiting) ?? .underWay
        }
    }

    /// Whether the leader has done all that it can without an operator or an absent node.
    package var isSettled: Bool { if case .underWay = state { false } else { true } }

    /// What `node rm` says.
    package var warnings: [String] {
        let backup = "Make a new backup of the swarm: after a restore of an older one, every node must join again"
        let root: String =
            switch state {
            case .replaced: "the root CA was replaced. \(backup)"
            case .underWay: "the root CA is being replaced, which `swarmctl doctor` follows. \(backup)"
            case .awaiting(let awaited): "the root CA was replaced, \(exception(awaited)). \(backup)"
            case .kept: "the root CA is your own, so it was not replaced: \(Self.ownRootRemedy)"
            }
        var rest = ["the secrets", "the API tokens that were sent to it"]
        if store.cluster?.unlockKey != nil { rest.append("the unlock key (`swarmctl swarm unlock-key --rotate`)") }
        rest.append("any workload identity keys (`swarmctl identity rotate --revoke`)")
        return [root, "if someone else may have its disk, also replace \(rest.joined(separator: ", "))"]
    }

    package var findings: [Finding] {
        let subject = "the removed manager \(Wording.list(store.cluster?.lostKeys?.nodes ?? []))"
        switch state {
        case .replaced: return []
        case .kept:
            let message = "\(subject) may have the key of your own root CA, and can become a manager again with it"
            return [.problem(.nodes, message, remedy: Self.ownRootRemedy)]
        case .underWay:
            let message = "\(subject) may have the key of the root CA, which is still being replaced"
            return [.problem(.nodes, message, remedy: "if this lasts, read the logs of the nodes and of the leader")]
        case .awaiting(let awaited):
            let message = "the root CA that \(subject) had is replaced, \(exception(awaited))"
            let remedy = "start those nodes, or remove them with `swarmctl node rm`"
            return [
                awaited.nodes.values.contains(true)
                    ? .problem(.nodes, message, remedy: remedy) : .note(.nodes, message, remedy: remedy)
            ]
        }
    }

    private func exception(_ awaited: AwaitedNodes) -> String {
        let names = awaited.nodes.keys.map { store.nodes[$0]?.displayName ?? $0 }.sorted()
        return "but its old key can pose as each node that is still away: \(Wording.list(names))"
    }
}
