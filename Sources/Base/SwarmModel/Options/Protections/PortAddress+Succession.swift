extension PortAddress {
    static let key: String = String(label.dropFirst(ServiceOptionTable.prefix.count))

    var protectionName: String { "\(Self.key)=\(self)" }

    /// The same address for one other port.
    fileprivate func moved(to port: PortConfig) -> PortAddress? {
        let number: UInt32 = port.publishedPort ?? 0
        return PortAddress("\(host):\(number == 0 ? ":\(port.targetPort ?? 0)" : "\(number)")/\(transport)")
    }
}

extension ServiceSpec {
    /// Gives these addresses of another version's ports to the ports that succeed them and have none of their own.
    ///
    /// A port is succeeded by the one with its number, and by a new one with its target.
    ///
    /// - Returns: each added item, with the one that it comes from.
    @discardableResult
    mutating func addPortAddresses(
        _ items: [PortAddress], of other: ServiceSpec
    ) -> [(item: PortAddress, origin: PortAddress)] {
        guard !items.isEmpty else { return [] }
        let (own, ports): ([PortAddress], [PortConfig]) = (options.portAddresses, endpointSpec?.ports ?? [])
        let former: [PortConfig] = other.endpointSpec?.ports ?? []
        let open: [PortConfig] = ports.filter { port in !own.contains { $0.applies(to: port) } }
        let known: Set<[UInt32?]> = Set(former.map { [$0.publishedPort ?? 0, $0.targetPort] })
        var added: [(item: PortAddress, origin: PortAddress)] = []
        for item in items {
            let covered: [PortConfig] = open.filter(item.applies)
            let isWhole: Bool = !covered.isEmpty && covered.count == ports.count(where: item.applies)
            let targets: Set<UInt32?> = Set(former.filter(item.applies).map(\.targetPort))
            let renumbered: [PortConfig] = open.filter { port in
                port.effectiveProtocol == item.transport && targets.contains(port.targetPort)
                    && !known.contains([port.publishedPort ?? 0, port.targetPort])
                    && !items.contains { $0.applies(to: port) }
            }
            let successors: [PortAddress] =
                (isWhole ? [item] : covered.compactMap(item.moved)) + renumbered.compactMap(item.moved)
            added += successors.filter { next in !added.contains { $0.item == next } }.map { ($0, item) }
        }
        guard !added.isEmpty else { return [] }
        let all: [PortAddress] = own + added.map(\.item)
        labels = labels ?? [:]
        // The same items keep their order and spelling, so that a plan finds no difference.
        labels?[PortAddress.label] =
            Set(all) == Set(other.options.portAddresses)
            ? other.labels?[PortAddress.label] : all.map(\.description).joined(separator: ",")
        return added
    }
}
