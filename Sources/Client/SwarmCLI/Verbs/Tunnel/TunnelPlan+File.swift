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
    /// Ubuntu's AppArmor profile for `wg-quick` allows `wg` and bash's builtins, but neither `sleep` nor a socket. So
    /// the loop waits on a pipe, and listens for the task's keepalives. After 3 s of silence it adds the peer anew,
    /// which starts a handshake, as a new task needs. If that gets no answer either, it turns. A new local port escapes
    /// stale NAT entries. The loop ends when the port is not the one that it knows, as after `wg-quick down`.
    private func failover(among targets: [String], swarmKey: String) -> String {
        let list: String = targets.map { "'\($0)'" }.joined(separator: " ")
        let peer: String = "peer " + swarmKey
        let steps: [String] = [
            "set +e", "set -- \(list)", "port() { wg show %i listen-port; }", "coproc { read; }", "p=$(port) n=0",
            #"while read -t 3 -u "$COPROC""#, #"[ $? -gt 128 ] && [ "$(port)" = "$p" ]"#,
            "do read -r _ r _ < <(wg show %i transfer)", #"[ "$r" = "$n" ] || { n=$r; continue; }"#,
            #"[ "$r" != 0 ] || set -- "${@:2}" "$1""#, "read -r _ a < <(wg show %i allowed-ips)",
            "wg set %i listen-port 0 \(peer) remove \(peer) "
                + #"endpoint "$1" allowed-ips "${a// /,}" persistent-keepalive 25"#, "p=$(port) n=0", "done",
        ]
        return "(\(steps.joined(separator: "; "))) </dev/null >/dev/null 2>&1 &"
    }
}
