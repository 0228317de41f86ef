package import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The values of the policy tables, as findings name them.
enum PolicyEntry {
    static let allowList = "allow list"
    static let pinning = "address pinning"
    static let quarantine = "quarantine"

    static func rule(_ grant: AllowList.Grant) -> String { "rule \(grant)" }
    static func identity(_ name: PolicyIdentity) -> String { "identity \(name)" }
}

/// The allow lists, pinned addresses and quarantines that the nodes on one overlay network should enforce.
struct PolicyExpectation: Sendable {
    private let networkID: ObjectID
    /// Nil on a network without an allow list.
    private var lists: ExpectedTable?
    /// By node: the rows of its bridge ports.
    private var ports: [ObjectID: [String: ExpectedTable.Row]] = [:]

    /// `services` are those on the network, and `tasks` its live tasks by address. Returns nil if there are no rules.
    init?(_ networkID: ObjectID, services: [Service], tasks: [String: SwarmTask], owners: [String: String]) {
        self.networkID = networkID
        var grants: [ObjectID: [AllowList.Grant]] = [:]
        for service in services { grants[service.id] = Self.grants(service.enforcedLabels) }
        guard !grants.isEmpty || tasks.values.contains(where: { $0.quarantine != nil }) else { return nil }
        let listed = Dictionary(services.map { ($0.id, $0) }) { first, _ in first }
        let named = Set(grants.values.joined().map(\.source))
        // Only some nodes know the rules of tasks whose service has left the network.
        let leftovers = tasks.values.filter { listed[$0.serviceID ?? ""] == nil }
            .compactMap { Self.grants($0.enforcedLabels) }
        let perhapsNamed = Set(leftovers.joined().map(\.source))
        var rows: [String: ExpectedTable.Row] = [:]
        for (address, task) in tasks {
            var row = ExpectedTable.Row(subject: "\(owners[address] ?? "") (\(address))", values: [])
            var port = row
            port.values = [task.quarantine == nil ? PolicyEntry.pinning : PolicyEntry.quarantine]
            if grants.isEmpty { port.optional = [PolicyEntry.pinning] }
            ports[task.nodeID ?? "", default: [:]][address] = port
            if let service = listed[task.serviceID ?? ""] {
                let own = PolicyIdentity(
                    service: service.spec.name, service.spec.labels, stack: service.spec.labels?[StackLabel.namespace])
                let names = [own, own.enclosingStack].compactMap(\.self)
                row.values = names.filter { named.contains($0) || perhapsNamed.contains($0) }.map(PolicyEntry.identity)
                row.optional = Set(names.filter { !named.contains($0) }.map(PolicyEntry.identity))
                if let own = grants[service.id] { row.values += [PolicyEntry.allowList] + own.map(PolicyEntry.rule) }
            } else {
                row.match = .anything
            }
            rows[address] = row
        }
        if !grants.isEmpty { lists = ExpectedTable(TableID(.allowLists, network: networkID), rows) }
    }

    func tables(for node: ObjectID) -> [ExpectedTable] {
        [ExpectedTable(TableID(.bridgePorts, network: networkID), ports[node] ?? [:])] + (lists.map { [$0] } ?? [])
    }

    private static func grants(_ labels: [String: String]?) -> [AllowList.Grant]? {
        labels?[AllowRule.label].map { AllowList(id: 1, text: $0, stack: labels?[StackLabel.namespace] ?? "").grants }
    }
}

extension ObservedTable {
    package init(allowListsIn policy: EnforcedPolicy) {
        self.init()
        for (address, names) in policy.sources { rows[address.description] = names.map(PolicyEntry.identity) }
        for (address, grants) in policy.guarded {
            rows[address.description, default: []] += [PolicyEntry.allowList] + grants.map(PolicyEntry.rule)
        }
    }

    package init(bridgePortsIn policy: EnforcedPolicy) {
        self.init()
        for address in policy.pinned { rows[address.description] = [PolicyEntry.pinning] }
        for address in policy.quarantined { rows[address.description] = [PolicyEntry.quarantine] }
        if policy.foreignElements > 0 { rows["the policy tables"] = ["set element"] }
    }
}
