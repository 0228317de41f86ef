extension Service {
    /// A service of an earlier release may rely on its interfaces' names, so it changes over only with an update that
    /// renumbers them anyway.
    package mutating func chooseInterfaceOrder(after old: ServiceSpec?, at level: @autoclosure () -> FeatureLevel) {
        let networks: [String] = spec.networksBesideIngress
        if !networks.isEmpty, Set(networks) != Set(old?.networksBesideIngress ?? []), level() >= .verification {
            isIngressLast = true
        }
    }
}

extension ServiceSpec {
    /// Empty without an ingress port.
    fileprivate var networksBesideIngress: [String] {
        endpointSpec?.ports?.contains { !$0.isHostMode } == true ? attachments.compactMap(\.target) : []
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
