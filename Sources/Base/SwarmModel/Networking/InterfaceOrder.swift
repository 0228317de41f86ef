extension Service {
    /// Whether its tasks have their own networks before `ingress`, and their default route on one of them.
    package var isIngressLast: Bool {
        ingressFirstNetworks.map { ![$0, []].contains(spec.networksBesideIngress) } ?? false
    }

    /// Whether its tasks have `ingress` before other networks. The newest feature level ends that.
    package var isIngressFirst: Bool { !isIngressLast && !spec.networksBesideIngress.isEmpty }

    /// Puts `ingress` last for a new service, and with an update that renumbers the interfaces anyway.
    package mutating func chooseInterfaceOrder(after old: ServiceSpec?) {
        let former: [String] = old?.networksBesideIngress ?? []
        if ingressFirstNetworks == nil, spec.networksBesideIngress != former { ingressFirstNetworks = former }
    }
}

extension ServiceSpec {
    /// Empty without an ingress port.
    fileprivate var networksBesideIngress: [String] {
        endpointSpec?.ports?.contains { !$0.isHostMode } == true ? attachments.compactMap(\.target).sorted() : []
    }
}

extension SwarmTask {
    /// Routing rules must then send the replies of published ports back. They cannot for a task that forwards packets
    /// itself, as a VPN does, or that has too many ports to list.
    package var canHaveIngressLast: Bool {
        let added: [String] = (spec.containerSpec?.capabilityAdd ?? []).map { $0.uppercased() }
        return endpoint?.spec.isSummary != true && !added.contains { $0 == "ALL" || $0.hasSuffix("NET_ADMIN") }
    }
}
