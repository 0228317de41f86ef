package import SwarmCore

/// The addresses that a node sends a service's traffic to.
package struct Backends: Sendable, Equatable {
    package var stable: [IPv4Address]
    package var canaries: [IPv4Address]
    package var canaryShare: Share
    package var virtualIP: IPv4Address?
    /// The ports to which the edge connects in each task's version.
    package var ports: [IPv4Address: [UInt16]] = [:]

    package init(
        stable: [IPv4Address] = [], canaries: [IPv4Address] = [], canaryShare: Share = .zero,
        virtualIP: IPv4Address? = nil
    ) {
        (self.stable, self.canaries, self.canaryShare, self.virtualIP) = (stable, canaries, canaryShare, virtualIP)
    }

    /// The tasks whose version has another port in place of one of `present`.
    ///
    /// If several ports differ, nothing says which stands for which.
    func otherPorts(beside present: Set<UInt16>) -> [IPv4Address: (present: UInt16, own: UInt16)] {
        ports.compactMapValues { own in
            let (added, removed): (Set<UInt16>, Set<UInt16>) = (present.subtracting(own), Set(own).subtracting(present))
            guard added.count == 1, removed.count == 1, let new = added.first, let old = removed.first else {
                return nil
            }
            return (new, old)
        }
    }

    /// Traefik's servers, with weights while a canary has its share.
    ///
    /// The virtual IP would give the share to Traefik's few pooled connections, so it is not used meanwhile.
    func servers(prefersVirtualIP: Bool) -> [(address: IPv4Address, weight: Int?)] {
        if prefersVirtualIP, canaries.isEmpty, let virtualIP { return [(virtualIP, nil)] }
        if canaries.isEmpty || canaryShare == .zero { return stable.map { ($0, nil) } }
        if stable.isEmpty || canaryShare == .all { return canaries.map { ($0, nil) } }
        return stable.map { ($0, (Share.all.hundredths - canaryShare.hundredths) * canaries.count) }
            + canaries.map { ($0, canaryShare.hundredths * stable.count) }
    }
}
