import LinuxNetwork
import Membership
import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The part of `swarmctl doctor` that is about encrypted networks.
struct EncryptionChecks: Sendable {
    private static let maximumPeers = 5

    /// The UDP ports of this node's devices.
    var ports: [UInt16]
    /// Whether WireGuard is running on this node, or should be.
    var isNeeded = false
    /// Whether the swarm has an encrypted network, as far as this node knows.
    var isUsed = false
    var missingImplementation: String?
    var report: KeyReport?
    var takenPorts: [UInt16] = []
    var rejection: String?
    /// The peers that are up and share a network with this node, but have no session.
    var failedSessions: [PeerSession] = []

    @NodeLoop static func collect(on node: LocalNode) async -> EncryptionChecks? {
        guard let encryptor = node.context.ports.encryptor else { return nil }
        let (configuration, clock) = (encryptor.configuration, node.context.clock)
        var checks = EncryptionChecks(ports: configuration.ports, isNeeded: encryptor.mesh != nil)
        checks.isUsed = checks.isNeeded || node.driver.store.networks.sorted.contains(where: \.spec.isEncrypted)
        (checks.report, checks.rejection) = (encryptor.snapshot?.report, encryptor.client?.rejection)
        let encrypted: [DesiredNetwork] = encryptor.networks.filter(\.isEncrypted)
        let hasIngress = encrypted.contains(where: \.isIngress)
        let addresses = Set(encrypted.flatMap(\.remotes.nodesByAddress.values))
        let own: IPv4Address = checks.report?.node.address ?? IPv4Address(0)
        checks.failedSessions = (encryptor.snapshot?.sessions ?? []).filter { session in
            session.hasFailed(at: clock.now(), time: clock.timestamp())
                && (hasIngress || addresses.contains(session.address)
                    || DataPath.isPublic(between: own, and: session.address))
                && node.driver.machine?.gossip?.member(session.node)?.isPresent == true
        }
        checks.takenPorts = await encryptor.mesh?.takenPorts() ?? []
        checks.missingImplementation = await encryptor.missingImplementation()
        return checks
    }

    /// The ports that the firewall must admit.
    var requiredPorts: [HostPort] { isNeeded ? ports.map { HostPort($0, "udp") } : [] }

    var findings: [Finding] {
        let portList = ports.map { "\($0)/udp" }.joined(separator: " and ")
        if let missingImplementation {
            let message = "this node cannot encrypt overlay networks, because it has no WireGuard"
            let remedy = "\(missingImplementation), and allow \(portList) between the nodes"
            return [isNeeded ? .problem(.modules, message, remedy: remedy) : .note(.modules, message, remedy: remedy)]
        }
        guard isUsed else { return [] }
        var findings: [Finding] = takenPorts.map { port in
            .problem(
                .ports, "another program holds \(port)/udp, which encrypted networks and their key rotation need",
                remedy: "stop that program, or start swarmd with another --wireguard-port")
        }
        if let error = report?.error, takenPorts.isEmpty {
            findings.append(
                .problem(
                    .modules, "WireGuard setup failed: \(error)", remedy: "fix the cause; swarmd retries by itself"))
        }
        if let rejection {
            findings.append(
                .problem(
                    .paths, "the leader rejects this node's WireGuard key: \(rejection)",
                    remedy: "run `swarmctl swarm leave` on one of the two nodes, and join it again with another "
                        + "address"))
        }
        findings += failedSessions.prefix(Self.maximumPeers).map { session in
            .problem(
                .paths, "no WireGuard handshake with node \(session.node) (\(session.address), \(session.port)/udp)",
                remedy:
                    "allow both WireGuard ports (here \(portList)) between the nodes, in their own firewalls and in "
                    + "any between them")
        }
        guard findings.isEmpty else { return findings }
        let name = report?.implementation.map { $0 == .kernel ? "the kernel's WireGuard" : "wireguard-go" }
        return [.ok(.modules, "encrypted networks use \(name ?? "WireGuard"), on \(portList)")]
    }
}

extension DoctorReport {
    /// Keeps the order of the checks. A taken port or a problem replaces the line that all is well.
    func adding(_ more: [Finding]) -> DoctorReport {
        let overruled = more.filter { $0.check == .ports || $0.status == .problem }.map(\.check)
        let all = findings.filter { $0.status != .ok || !overruled.contains($0.check) } + more
        var report = self
        report.findings = Finding.Check.allCases.flatMap { check in all.filter { $0.check == check } }
        return report
    }
}
