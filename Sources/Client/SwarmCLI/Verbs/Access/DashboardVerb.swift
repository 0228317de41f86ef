import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl dashboard`: creates a token that expires, and prints a link that signs in with it.
enum DashboardVerb {
    private static let tokens = "/swarmd/tokens"
    private static let namePrefix = "dashboard-link-"
    private static let (defaultRole, defaultLifetime) = ("admin", "12h")
    private static let roles: [String] = Role.allCases.filter { $0 >= .viewer }.map(\.rawValue)

    static let command = Command(
        "dashboard", "Print a link that signs in to the daemon's dashboard",
        flags: [
            Flag("expires", .string, "Lifetime of the link", default: "\"\(defaultLifetime)\""),
            Flag("quiet", short: "q", .bool, "Only display the link"),
            Flag("role", .string, "Role to give: \(roles.joined(separator: ", "))", default: "\"\(defaultRole)\"")
                .offering(.words(roles)),
            Flag("stack", .list(), "Limit the role to this stack; can be repeated").offering(.names(.stack)),
        ]
    ) { invocation in
        let site = try await invocation.client.json("/swarmd/dashboard")
        let name = namePrefix + String(UInt32.random(in: 1 << 28...UInt32.max), radix: 16)
        let lifetime = invocation.flag("expires") ?? defaultLifetime
        try check(lifetime: lifetime)
        var grant = RoleGrant(name: name, role: invocation.flag("role") ?? defaultRole, invocation)
        grant.expires = lifetime
        let created = try JSONValue(parsing: try await grant.post(to: tokens, invocation.client))
        guard let secret = created["Token"]?.text, let url = site["URL"]?.text else {
            throw CommandFailure("the daemon's answer has no token or no address")
        }
        let link = "\(url)/#token=\(secret)"
        if invocation.isOn("quiet") {
            invocation.console.print(link)
        } else {
            invocation.console.print(
                "This link signs in with the role \(grant.role) for \(lifetime). Keep it secret:\n\n    \(link)\n\n"
                    + "To revoke it: swarmctl token rm \(name)")
            if let fingerprint = site["Fingerprint"]?.text {
                invocation.console.print(
                    "The certificate is self-signed, so the browser will warn. "
                        + "Its SHA-256 fingerprint is\n\(fingerprint)")
            }
        }
        await removeExpiredLinks(invocation.client)
    }

    /// The daemon checks this too, but its advice is for `token create`, where the default is no expiry.
    private static func check(lifetime: String) throws {
        let seconds = ((try? GoDuration.parse(lifetime)) ?? 0) / 1_000_000_000
        guard seconds < 1 || seconds > 87_600 * 3600 else { return }
        throw CommandFailure(
            "invalid expiry \(String(lifetime.prefix(40)).debugDescription): give a duration from 1s to 87600h, "
                + "such as 24h, or leave it out for \(defaultLifetime)")
    }

    /// Each run adds one token and removes up to two, so they do not pile up. A failure leaves them to the next run.
    private static func removeExpiredLinks(_ client: EngineClient) async {
        let expired = ((try? await client.json(tokens))?.elements ?? []).filter {
            $0["Expired"] == .bool(true) && $0["Name"]?.text?.hasPrefix(namePrefix) == true
        }
        for id in expired.prefix(2).compactMap({ $0["ID"]?.text }) {
            _ = try? await client.bytes(.delete, tokens + "/" + id)
        }
    }
}
