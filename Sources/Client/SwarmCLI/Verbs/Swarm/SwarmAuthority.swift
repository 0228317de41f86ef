import SwarmClient
package import SwarmCore
package import SwarmModel

/// `swarmctl swarm ca`: the root certificate that all nodes trust, and a new one for it.
extension SwarmVerbs {
    static let authority = Command(
        "ca", "Display and rotate the root CA",
        flags: specFlags.filter { ["cert-expiry", "external-ca"].contains($0.name) } + [
            pemFlag("ca-cert", "Path to the PEM-formatted root CA certificate to use for the new cluster"),
            pemFlag("ca-key", "Path to the PEM-formatted root CA key to use for the new cluster"),
            Flag(
                "detach", short: "d", .bool,
                "Exit immediately instead of waiting for the root rotation to converge"),
            Flag("quiet", short: "q", .bool, "Suppress progress output"),
            Flag(
                "rotate", .bool,
                "Rotate the swarm CA - if no certificate or key are provided, new ones will be generated"),
        ]
    ) { invocation in
        let (client, flags) = (invocation.client, invocation.flags)
        let cluster = try await client.cluster()
        guard flags.isOn("rotate") else {
            for name in ["ca-cert", "ca-key", "cert-expiry", "external-ca"] where flags.isSet(name) {
                throw CommandFailure("`--\(name)` flag requires the `--rotate` flag to update the CA")
            }
            return print(cluster, invocation)
        }
        if flags.isSet("external-ca"), !flags.isSet("ca-cert") {
            throw CommandFailure(
                "rotating to an external CA requires the `--ca-cert` flag to specify the external CA's cert - to add "
                    + "an external CA with the current root CA certificate, use the `update` command instead")
        }
        if flags.isSet("ca-cert"), !flags.isSet("external-ca"), !flags.isSet("ca-key") {
            throw CommandFailure(
                "the --ca-cert flag requires that a --ca-key flag and/or --external-ca flag be provided as well")
        }
        try await client.editCluster(cluster) { spec throws(SwarmError) in
            spec = try RootRotationRequest.spec(flags, from: spec)
        }
        guard !flags.isOn("detach") else { return }
        try await waitForRotation(invocation)
        if !flags.isOn("quiet") { print(try await client.cluster(), invocation) }
    }

    private static func pemFlag(_ name: String, _ usage: String) -> Flag {
        Flag(name, FlagKind("pem-file") { text throws(SwarmError) in _ = try TextFile.bytes(text) }, usage)
    }

    private static func print(_ cluster: Cluster, _ invocation: Invocation) {
        guard let root = cluster.tlsInfo.trustRoot, !root.isEmpty else {
            return invocation.console.print("No CA information available")
        }
        invocation.console.print(root.trimmed)
    }

    private static func waitForRotation(_ invocation: Invocation) async throws {
        let (wait, console) = (Wait(invocation), invocation.console)
        try await wait.until {
            let cluster = try await invocation.client.cluster()
            let nodes = try await invocation.client.nodes()
            let progress = RootRotationProgress(cluster, nodes)
            wait.show(progress.lines(isTerminal: console.isTerminal, columns: console.columns))
            if progress.isOver { return nil }
            return Wait.Pending(subjects: nodes.filter { $0.status.state == "down" }.map { .node($0.id) }) {
                Interrupt.happened
                    ? "Operation continuing in background.\nUse `swarmctl info` to check progress."
                    : "the rotation needs every node: \($0)"
            }
        }
    }
}

/// What `swarm ca --rotate` asks for.
package enum RootRotationRequest {
    package static func spec(_ flags: ParsedFlags, from old: ClusterSpec) throws(SwarmError) -> ClusterSpec {
        var spec = try ClusterChange.apply(flags, to: old)
        var certificates = spec.caConfig ?? CAConfig()
        certificates.signingCACert = try flags.text("ca-cert").map { path throws(SwarmError) in
            try TextFile.text(path).text
        }
        certificates.signingCAKey = try flags.text("ca-key").map { path throws(SwarmError) in
            try TextFile.text(path).text
        }
        // Which external CA signs for which root, as Docker says it.
        if let certificate = certificates.signingCACert, flags.isSet("external-ca") {
            certificates.externalCAs = certificates.externalCAs?.map { authority in
                var authority = authority
                authority.caCert = certificate
                return authority
            }
        }
        if certificates.signingCACert == nil, certificates.signingCAKey == nil {
            certificates.forceRotate = min(certificates.forceRotate ?? 0, .max - 1) + 1
        }
        spec.caConfig = certificates
        return spec
    }
}

/// How far a rotation is: two bars on a terminal, elsewhere only what root is wanted.
package struct RootRotationProgress: Sendable {
    private static let barWidth = 50
    /// Docker draws no bar on a narrower terminal.
    private static let barColumnsMin = 110

    private let digest: String
    private let count: (issued: Int, trusting: Int, all: Int)
    /// Whether every node has followed.
    package let isOver: Bool

    package init(_ cluster: Cluster, _ nodes: [Node]) {
        let wanted = cluster.tlsInfo
        digest = Digest.sha256(Array((wanted.trustRoot ?? "").utf8))
        let issued = nodes.map(\.description.tlsInfo).count {
            $0.certIssuerPublicKey == wanted.certIssuerPublicKey && $0.certIssuerSubject == wanted.certIssuerSubject
        }
        // Roots are not counted before the certificates are done.
        let isIssued = issued == nodes.count && !cluster.rootRotationInProgress
        let trusting = isIssued ? nodes.count { $0.description.tlsInfo.trustRoot == wanted.trustRoot } : 0
        count = (issued, trusting, nodes.count)
        isOver = isIssued && trusting == nodes.count
    }

    package func lines(isTerminal: Bool, columns: Int) -> [ProgressLine] {
        let bars = [
            ProgressLine("issued", "  rotated TLS certificates:  " + bar(count.issued, columns)),
            ProgressLine("trusted", "  rotated CA certificates:   " + bar(count.trusting, columns)),
        ]
        return [ProgressLine("digest", "desired root digest: sha256:" + digest)] + (isTerminal ? bars : [])
    }

    private func bar(_ part: Int, _ columns: Int) -> String {
        let numbers = "\(part)/\(count.all) nodes"
        guard columns > Self.barColumnsMin, count.all > 0 else { return numbers }
        let done = String(repeating: "=", count: part * Self.barWidth / count.all)
        return "[\((done + ">").padded(Self.barWidth + 1))] \(numbers)"
    }
}
