import Store
import SwarmCore
import SwarmModel

extension StatusReason {
    static let absentAddress: StatusReason = StatusReason(rawValue: "absent-address")
}

/// Whether the nodes have the addresses to which a service limits its published ports.
struct AddressCensus {
    /// A port with addresses that no node has, or has free.
    struct Gap {
        let port: PortConfig
        let addresses: [String]
        /// The port has no other address.
        let isTotal: Bool
        /// A node has one of the addresses, but cannot reserve the port.
        let isTaken: Bool

        var reason: StatusReason { isTaken ? .portInUse : .absentAddress }

        var problem: String {
            let number: UInt32 = port.publishedPort.flatMap { $0 == 0 ? nil : $0 } ?? port.targetPort ?? 0
            let absent: String = "which \(port.isHostMode ? "no node with a task of it" : "no running node") has"
            return "port \(number)/\(port.effectiveProtocol) is published on \(addresses.joined(separator: ", ")), "
                + (isTaken ? "but another program on that node holds the port" : absent)
        }

        var remedy: String {
            guard !isTaken else { return "Stop that program, or publish another port." }
            return "Publish it on an address that `ip address` shows on a node; behind NAT, that is the private one."
                + (port.isHostMode ? " Or constrain the service to the node with that address." : "")
        }
    }

    private(set) var gaps: [Gap] = []
    /// The ports with an address of which some node has not reported yet.
    private(set) var unknown: [PortConfig] = []
    private var count: Int = 0

    init(of service: Service, in store: ObjectStore) {
        let options: ServiceOptions = service.spec.options
        let (items, common): ([PortAddress], [IPSubnet]) = (options.portAddresses, options.publishAddress)
        guard !items.isEmpty || !common.isEmpty else { return }
        var (all, own): ([[String: Bool]], [[String: Bool]]) = ([], [])
        var hosts: Set<ObjectID> = []
        store.forEachTask(ofService: service.id) { if $0.isServing { hosts.insert($0.nodeID ?? "") } }
        store.nodes.forEach { node in
            guard !node.isDown else { return }
            all.append(node.description.publishAddresses ?? [:])
            if hosts.contains(node.id) { own.append(node.description.publishAddresses ?? [:]) }
        }
        for port in (service.endpoint.ports ?? service.spec.endpointSpec?.ports ?? []).prefix(TaskPort.maximumChecked) {
            let listed: [IPSubnet] = items.filter { $0.applies(to: port) }.map(\.subnet)
            let subnets: [IPSubnet] = listed.isEmpty ? common : listed
            let reports: [[String: Bool]] = port.isHostMode ? own : all
            let name: String = "\(port.publishedPort ?? 0)/\(port.effectiveProtocol)"
            let free: [[String: Bool]] = reports.map { $0[name] == false ? $0.mapValues { _ in false } : $0 }
            let states: [Bool?] = subnets.map { Self.isPresent($0, on: free) }
            let absent: [String] = zip(subnets, states).filter { $0.1 == false }.map { Self.text($0.0) }
            if !absent.isEmpty {
                let isTaken: Bool = states != subnets.map { Self.isPresent($0, on: reports) }
                let isTotal: Bool = absent.count == subnets.count
                gaps.append(Gap(port: port, addresses: absent, isTotal: isTotal, isTaken: isTaken))
            }
            if states.contains(nil) { unknown.append(port) }
            count += 1
        }
    }

    /// Whether none of the service's ports is open on any address.
    var isTotal: Bool { !gaps.isEmpty && gaps.count(where: \.isTotal) == count }

    /// `other` is the verdict without regard to addresses. A worse problem of its own comes first.
    func verdict(otherwise other: ServiceVerdict, hasRoutes: Bool) -> ServiceVerdict {
        guard let gap = gaps.first(where: \.isTotal) ?? gaps.first else { return other }
        let isCutOff: Bool = isTotal && !hasRoutes
        guard other.state != .unreachable, isCutOff || !other.isProblem, gap.isTotal || other.reason == nil else {
            return other
        }
        var verdict: ServiceVerdict = ServiceVerdict(
            isCutOff ? .unreachable : gap.isTotal ? .degraded : other.state, gap.reason, gap.problem,
            remedy: gap.remedy)
        verdict.missingPorts = other.missingPorts
        return verdict
    }

    private static func isPresent(_ subnet: IPSubnet, on reports: [[String: Bool]]) -> Bool? {
        if case .v4(let range) = subnet, range.overlaps(IPv4Subnet(IPv4Address(127 << 24), prefixLength: 8)) {
            return true
        }
        let name: String = subnet.description
        if reports.contains(where: { $0[name] == true }) { return true }
        return !reports.isEmpty && reports.allSatisfy { $0[name] == false } ? false : nil
    }

    private static func text(_ subnet: IPSubnet) -> String {
        switch subnet {
        case .v4(let range) where range.prefixLength == 32: range.address.description
        case .v6(let range) where range.prefixLength == 128: range.address.description
        default: "an address in \(subnet)"
        }
    }
}
