import EngineHTTP
import NIOHTTP1
import Overlay
import Store
import SwarmCore
import SwarmModel

/// `GET /swarmd/refusals`: the packets that allow lists have refused, by pair and summed over all nodes.
enum RefusalRoute {
    struct Report: Encodable {
        var refusals: [Refusal]
        /// The host names of nodes that are up but did not respond.
        var silentNodes: [String]

        enum CodingKeys: String, CodingKey { case refusals = "Refusals", silentNodes = "SilentNodes" }
    }

    static func add(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/refusals", access: .viewer, stacks: .filtered) { request in
            let store = try await api.read()
            return try .report(await collect(from: store.nodes.sorted, for: request.principal, api))
        }
    }

    static func collect(from all: [Node], for principal: Principal, _ api: NodeAPI) async -> Report {
        let nodes = all.filter { $0.status.state != "down" }
        let results = await api.node.nodeCalls.callAll(
            RefusalMonitor.call, on: nodes.map(\.id), timeout: .seconds(3), totalTimeout: .seconds(10)
        ) { _ in true }
        var (ledger, silent): (RefusalLedger, [String]) = (RefusalLedger(), [])
        for node in nodes {
            guard case .success(let refusals)? = results[node.id] else {
                silent.append(node.description.hostname ?? node.id)
                continue
            }
            ledger.add(refusals.filter { principal.covers(stack: $0.stack.isEmpty ? nil : $0.stack) })
        }
        return Report(refusals: ledger.refusals, silentNodes: silent)
    }
}
