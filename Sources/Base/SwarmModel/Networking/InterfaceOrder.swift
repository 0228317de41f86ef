extension Service {
    /// Whether its tasks have their own networks before `ingress`, and their default route on one of them.
    package var isIngressLast: Bool {
        ingressFirstNetworks.map { ![$0, []].contains(spec.networksBesideIngress) } ?? false
    }

    /// A service of an earlier release may rely on its interfaces' names, so it changes over only with an update that
    /// renumbers them anyway, and back with a rollback.
    package mutating func chooseInterfaceOrder(after old: ServiceSpec?, at level: @autoclosure () -> FeatureLevel) {
        let former: [String] = old?.networksBesideIngress ?? []
        if ingressFirstNetworks == nil, spec.networksBesideIngress != former, level() >= .verification {
            ingressFirstNetworks = former
        }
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
