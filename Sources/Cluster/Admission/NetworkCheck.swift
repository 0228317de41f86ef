import Store
import SwarmCore
import SwarmModel

/// The rules of `baseline` for a new network.
enum NetworkCheck {
    private static let shortestIPv4Prefix = 16
    private static let shortestIPv6Prefix = 48

    static func violations(of spec: NetworkSpec, in store: ObjectStore) -> [Violation] {
        var found: [Violation] = []
        if !spec.isOverlay {
            found.append(
                Violation(
                    .networkDriver,
                    "uses the driver \(quoted(spec.driverName)), which connects to the node's own links",
                    "use overlay, or ask an admin to create and share the network"))
        }
        if spec.ingress == true {
            found.append(Violation(.networkDriver, "would carry every stack's published ports", "remove --ingress"))
        }
        if spec.askedVNI != nil {
            found.append(Violation(.networkOptions, "chooses its VXLAN identifier", "remove the option vxlanid_list"))
        }
        return found + (spec.ipamOptions?.configs ?? []).compactMap { violation(ofSubnet: $0.subnet ?? "", store) }
    }

    private static func violation(ofSubnet text: String, _ store: ObjectStore) -> Violation? {
        func tooLarge(_ shortest: Int) -> Violation {
            Violation(
                .subnet, "takes \(quoted(text)) from the addresses of all stacks",
                "use a /\(shortest) or a smaller subnet, or leave the subnet out")
        }
        if let subnet = IPv6Subnet(text) {
            return subnet.prefixLength < shortestIPv6Prefix ? tooLarge(shortestIPv6Prefix) : nil
        }
        guard let subnet = IPv4Subnet(text) else { return nil }
        guard subnet.prefixLength >= shortestIPv4Prefix else { return tooLarge(shortestIPv4Prefix) }
        let nodes = store.nodes.count { $0.status.addr.flatMap { IPv4Address($0) }.map(subnet.contains) == true }
        guard nodes > 0 else { return nil }
        return Violation(.subnet, "has a node's address in its subnet \(subnet)", "choose another subnet")
    }
}
