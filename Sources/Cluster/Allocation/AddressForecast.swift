package import Store
import SwarmCore
package import SwarmModel

/// Predicts whether a service's next tasks will get their addresses.
package struct AddressForecast {
    package enum Verdict: Equatable {
        case available
        /// The service gets its virtual IP in this pass.
        case awaitsVirtualIP
        case full(network: String)
    }

    private let service: Service
    private let draft: StoreDraft
    /// The networks on which the manager assigns the tasks' addresses.
    private let networks: [Network]
    private var freeCounts: [ObjectID: Int] = [:]

    package init(for service: Service, in draft: StoreDraft) {
        (self.service, self.draft) = (service, draft)
        let ingress = service.hasIngressPorts ? draft.store.ingressNetwork : nil
        let attached = service.spec.attachments.map { draft.store.networks[$0.target ?? ""] }
        networks = ([ingress] + attached).compactMap(\.self).filter { !$0.spec.isConfiguredByNodes }
    }

    /// Whether a slot's tasks can be stopped without leaving their replacement short of an address.
    ///
    /// The replacement inherits their addresses, so it needs free ones only on networks that an update has added.
    /// Those count as used in later calls.
    package mutating func admitReplacement(of tasks: [SwarmTask]) -> Verdict {
        let live = tasks.filter { $0.wasAllocated && !$0.status.state.isTerminal }
        guard !live.isEmpty else { return .available }
        let served: Set<ObjectID> = service.networksWithVirtualIP
        let held: Set<ObjectID> = Set(
            live.flatMap { $0.networksAttachments ?? [] }.filter { $0.addresses?.isEmpty == false }.map(\.network.id))
        var added: [ObjectID] = []
        for network in networks {
            let lacksVirtualIP = service.needsVirtualIP(on: network) && !served.contains(network.id)
            guard lacksVirtualIP || !held.contains(network.id) else { continue }
            guard freeCount(on: network) > 0 else { return .full(network: network.spec.name) }
            guard !lacksVirtualIP else { return .awaitsVirtualIP }
            added.append(network.id)
        }
        for id in added { freeCounts[id]? -= 1 }
        return .available
    }

    /// A warning for each network that has too few free addresses for a new service.
    package mutating func creationWarnings() -> [String] {
        let spec = service.spec
        let replicas = spec.isJob ? min(spec.maxConcurrent, spec.totalCompletions) : spec.replicas
        let tasks = spec.isGlobal ? 1 : Int(clamping: min(replicas, UInt64(SwarmLimit.replicas.maximum)))
        var warnings: [String] = []
        for network in networks where network.subnet != nil {
            let needed = tasks + (service.needsVirtualIP(on: network) ? 1 : 0)
            // Most networks have so much room that an estimate settles the question.
            let capacity = AddressBook(of: network)?.freeCount ?? 0
            guard needed > capacity - draft.store.memberCount(ofNetwork: network.id) else { continue }
            let free = freeCount(on: network)
            guard needed > free else { continue }
            warnings.append(
                "service \(spec.name) will wait for IP addresses: network \(network.spec.name) has \(free) free, "
                    + "and the service needs \(needed). Free some addresses or use a larger subnet")
        }
        return warnings
    }

    private mutating func freeCount(on network: Network) -> Int {
        if let known = freeCounts[network.id] { return known }
        let book = AddressBook(of: network, in: draft, replacements: Replacement.all(in: draft.store))
        freeCounts[network.id] = book?.freeCount ?? 0
        return book?.freeCount ?? 0
    }
}
