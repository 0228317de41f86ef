import Reports
import SwarmClient
import SwarmCore

/// `swarmctl network keys` and `swarmctl network rotate-keys`.
enum NetworkKeys {
    private static let path = "/swarmd/encryption"
    private static let rotationTimeout: Duration = .seconds(60)

    static let list = Command(
        "keys", "Show each node's WireGuard key for encrypted networks", flags: [Inspection.formatFlag]
    ) { invocation in
        let format = invocation.flag("format")?.trimmed ?? ""
        guard !format.isEmpty else { return invocation.console.write(text(of: try await status(invocation))) }
        let status = try await invocation.client.json(path)
        invocation.console.print(format == "json" ? status.compact : try OutputTemplate(format).render(status))
    }

    static let rotate = Command(
        "rotate-keys", "Replace the WireGuard keys of all nodes without interrupting traffic",
        flags: [
            Flag("detach", short: "d", .bool, "Exit at once instead of waiting for the nodes"),
            Flag(
                "force", short: "f", .bool, "Rotate even if that interrupts nodes that have not finished the last one"),
        ]
    ) { invocation in
        let generation = try await status(invocation).generation + 1
        _ = try await invocation.client.bytes(
            .post, path + "/rotate", invocation.isOn("force") ? ["force": "true"] : [:])
        guard !invocation.isOn("detach") else { return }
        let wait = Wait(invocation, limit: Wait.Limit(duration: rotationTimeout))
        try await wait.until {
            let status = try await Self.status(invocation)
            guard status.generation >= generation else {
                throw CommandFailure("the leader changed before the rotation began; run the command again")
            }
            let unfinished = status.unfinishedNodes
            if unfinished.isEmpty {
                for node in status.nodes where node.state == .down {
                    invocation.console.complain("WARNING: \(node.hostname) is down and gets a new key when it returns")
                }
                invocation.console.print("Keys rotated to generation \(status.generation)")
                return nil
            }
            let lines = unfinished.prefix(10).map { "\n  \($0.hostname): \($0.error ?? "still uses its old key")" }
            let text =
                "the rotation has not finished, and traffic continues with the old keys. Run `swarmctl doctor "
                + "--cluster` to find the cause:" + lines.joined()
            guard unfinished.allSatisfy({ $0.error == nil }) else { throw CommandFailure(text) }
            return Wait.Pending { _ in text }
        }
    }

    private static func status(_ invocation: Invocation) async throws -> EncryptionStatus {
        try await invocation.client.get(path)
    }

    private static func text(of status: EncryptionStatus) -> String {
        let nodes = status.nodes.sorted { NaturalOrder.precedes($0.hostname, $1.hostname) }
        let rows = nodes.map { node -> [String] in
            let endpoint = node.port.map { "\(node.address):\($0)" }
            return [
                node.hostname, node.state.rawValue, node.implementation?.rawValue ?? "", endpoint ?? "",
                node.generation.map(String.init) ?? "", node.publicKey?.description ?? "", node.error ?? "",
            ]
        }
        return Table([["NODE", "STATE", "WIREGUARD", "ENDPOINT", "GENERATION", "PUBLIC KEY", "ERROR"]] + rows).text
    }
}
