extension PortConfig {
    /// Published ports are taken from here when the user gives no number (Docker's dynamic range).
    package static let dynamicRange: ClosedRange<UInt32> = 30_000...32_767

    /// Whether the manager chooses the published port.
    package var isDynamic: Bool { !isHostMode && (publishedPort ?? 0) == 0 }
}

/// Every task stores its service's endpoint, and every change of a task's status writes the task to the Raft log.
///
/// A task needs its ingress ports only to detect that they changed, so a long list is replaced by its digest.
extension EndpointSpec {
    /// Longer lists of ingress ports are summarized.
    static let maximumCopiedPorts = 1024
    private static let summaryPrefix = "com.swarmd.ports.digest="

    /// The form that a task stores.
    package var taskCopy: EndpointSpec {
        guard let ports, ports.count(where: { !$0.isHostMode }) > Self.maximumCopiedPorts else { return self }
        // FNV-1a: the digest is stored, so it must be the same in every process.
        var digest: UInt64 = 0xcbf2_9ce4_8422_2325
        func add(_ value: UInt64) { digest = (digest ^ value) &* 0x0100_0000_01b3 }
        func add(_ text: String?) {
            add(UInt64(text?.utf8.count ?? 0))
            for byte in (text ?? "").utf8 { add(UInt64(byte)) }
        }
        for port in ports where !port.isHostMode {
            add(port.name)
            add(port.effectiveProtocol)
            add(UInt64(port.targetPort ?? 0))
            add(UInt64(port.publishedPort ?? 0))
        }
        let summary = PortConfig(name: Self.summaryPrefix + String(digest, radix: 16))
        return EndpointSpec(mode: mode, ports: [summary] + ports.filter(\.isHostMode))
    }

    /// Whether this is a ``taskCopy`` without the ingress ports.
    package var isSummary: Bool { ports?.first?.name?.hasPrefix(Self.summaryPrefix) == true }
}

extension Endpoint {
    /// The form that a task stores.
    package var taskCopy: Endpoint {
        let copy = spec.taskCopy
        guard copy != spec else { return self }
        return Endpoint(spec: copy, ports: ports?.filter(\.isHostMode), virtualIPs: virtualIPs)
    }
}
