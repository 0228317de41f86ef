package import LoadBalancer

/// The rules that let only load balancers open connections to tasks on the ingress network.
///
/// A balancer sends nothing but published ports, so the rules name no port and no task. They need no updates, and
/// never cut a connection that is draining. The local balancer's packets come from the uplink. Those of other nodes
/// have a ``MACAddress/init(doorOf:)`` as their source.
package enum IngressFilter {
    private static let tasks: String = "\"p*\""

    /// For the forward hook, which sees bridged packets and those that a task sends through its gateway.
    static let forwardRules: [String] = [
        "ct direction reply accept", "iifname \"\(Uplink.innerName)\" accept", "oifname \"\(Uplink.innerName)\" accept",
        "\(RuleText.fromDoor) accept", "drop",
    ]

    /// Stops what the IP hooks cannot: a task with a balancer's hardware address, and frames such as ARP and VLAN.
    package static var bridgeTable: WholeTable {
        let chains: [RuleChain] = [
            RuleChain(
                name: "sources", hook: "filter hook prerouting priority -200",
                rules: ["\(RuleText.fromDoor) iifname \(tasks) drop"]),
            RuleChain(
                name: "forward", hook: "filter hook forward priority -200",
                rules: [
                    "\(RuleText.fromDoor) accept", "oifname \(tasks) drop", "\(RuleText.toDoor) accept",
                    "oifname \"vx*\" drop",
                ]),
        ]
        return WholeTable(name: "bridge swarm_ingress", content: chains.map(\.declaration).joined())
    }
}
