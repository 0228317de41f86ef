import SwarmClient
import SwarmCore

extension TunnelPlan {
    static let missingKey: String = "YOUR-PRIVATE-KEY"

    /// The machine's file for `wg-quick`.
    package func file(privateKey: String?, swarmKey: String, port: UInt32) -> String {
        let targets: [String] = endpoints.map { "\($0):\(port)" }
        // systemd-resolved sends a name without a dot to a server only with a search domain.
        let domains: [String] = networks.map(\.name).filter { Self.isName($0, allowing: "-_.") }
        let resolver: [String] = [gateway.description] + domains
        let allowed: [String] = ["\(gateway)/32"] + routes.map(\.description)
        var lines: [String] = [
            "[Interface]", "PrivateKey = \(privateKey ?? Self.missingKey)", "Address = \(machine)/32", "MTU = 1280",
        ]
        if setsDNS { lines.append("DNS = " + resolver.joined(separator: ", ")) }
        if targets.count > 1 {
            lines.append("# Turns to the next node after 6 s without an answer.")
            lines.append("PostUp = " + failover(among: targets, swarmKey: swarmKey))
        }
        lines += [
            "", "[Peer]", "PublicKey = \(swarmKey)", "Endpoint = \(targets[0])",
            "AllowedIPs = \(allowed.joined(separator: ", "))", "PersistentKeepalive = 25", "",
        ]
        return lines.joined(separator: "\n")
    }

    /// WireGuard knows one endpoint for a peer, so this loop tries the others.
    ///
    /// The task answers each probe with an ICMP error. Unlike a keepalive, an unanswered probe also makes WireGuard
    /// renew its session, which a new task needs. A new local port escapes stale NAT entries. The loop ends when the
    /// port is not the one that it knows, as after `wg-quick down`.
    private func failover(among targets: [String], swarmKey: String) -> String {
        let list: String = targets.map { "'\($0)'" }.joined(separator: " ")
        let steps: [String] = [
            "set +e", "set -- \(list)", "port() { wg show %i listen-port; }",
            "got() { wg show %i transfer | cut -f2; }",
            "p=$(port)", "while n=$(got)", "do for _ in 1 2 3", "do echo >/dev/udp/\(gateway)/9", "sleep 2",
            #"[ "$(port)" = "$p" ] || exit"#, "done", #"[ "$(got)" = "$n" ] || continue"#, #"set -- "${@:2}" "$1""#,
            "wg set %i listen-port 0 peer \(swarmKey) endpoint \"$1\"", "p=$(port)", "done",
        ]
        return "(\(steps.joined(separator: "; "))) </dev/null >/dev/null 2>&1 &"
    }
}
