/// The target ports of one version of a service, where they differ from those of the service's present version.
package struct VersionTargets: Sendable, Hashable {
    /// Each such port has rules of its own on every node, so the number is limited.
    package static let maximumCount: Int = 64

    /// By ``key(of:)``.
    package let targets: [String: UInt32]

    package init(of own: [PortConfig]?, beside present: [PortConfig]?) {
        var (wanted, found): ([String: UInt32], [String: UInt32]) = ([:], [:])
        if own != present {
            for port in present ?? [] { if let key = Self.key(of: port) { wanted[key] = port.targetPort } }
            for port in own ?? [] {
                guard let key = Self.key(of: port), let target = wanted[key], target != port.targetPort else {
                    continue
                }
                found[key] = port.targetPort
            }
        }
        targets = found
    }

    /// Whether there are any, and few enough that the version's tasks get their traffic on them.
    package var areFollowed: Bool { (1...Self.maximumCount).contains(targets.count) }

    /// `8080/tcp`. Nil unless the routing mesh publishes the port under a known number.
    package static func key(of port: PortConfig) -> String? {
        port.isHostMode || port.isDynamic ? nil : "\(port.publishedPort ?? 0)/\(port.effectiveProtocol)"
    }

    /// The present version's ports, with this version's targets.
    package func applied(to present: [PortConfig]) -> [PortConfig] {
        present.map { port in
            var own: PortConfig = port
            if let target = Self.key(of: port).flatMap({ targets[$0] }) { own.targetPort = target }
            return own
        }
    }
}

extension EndpointSpec {
    /// Whether both publish the same ports, some of them to other targets. Their tasks can serve side by side.
    package func differsOnlyInTargets(from present: EndpointSpec) -> Bool {
        func normalized(_ list: [PortConfig]) -> Set<PortConfig> {
            Set(
                list.map {
                    PortConfig(
                        proto: $0.effectiveProtocol, targetPort: $0.targetPort, publishedPort: $0.publishedPort ?? 0,
                        publishMode: $0.isHostMode ? "host" : "ingress")
                })
        }
        let own: VersionTargets = VersionTargets(of: ports, beside: present.ports)
        return own.areFollowed && (mode == "dnsrr") == (present.mode == "dnsrr")
            && normalized(own.applied(to: present.ports ?? [])) == normalized(ports ?? [])
    }
}

extension Endpoint {
    /// The endpoint of a task that was created from `own`, which may be of another version.
    package func withTargets(of own: EndpointSpec?) -> Endpoint {
        guard let own, own.differsOnlyInTargets(from: spec) else { return self }
        let targets: VersionTargets = VersionTargets(of: own.ports, beside: spec.ports)
        return Endpoint(spec: own, ports: ports.map(targets.applied), virtualIPs: virtualIPs)
    }
}
