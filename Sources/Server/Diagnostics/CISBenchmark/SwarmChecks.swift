import Reports
import SwarmCore
import SwarmModel

/// Section 7 of the benchmark: the swarm's configuration.
struct SwarmChecks {
    /// The lifetime that docker-bench-security accepts without a review.
    private static let shortCertificateLifetime: Duration = .seconds(48 * 3600)
    private static let secretWords: Set<Substring> = ["PASSWORD", "PASSWD", "PASS", "SECRET", "TOKEN", "APIKEY"]
    private static let secretKeyKinds: Set<Substring> = ["API", "ACCESS", "SECRET", "PRIVATE"]

    let facts: SwarmFacts

    var findings: [CISFinding] {
        let groups: [[CISFinding]] = [
            [managers], listeners, encryption, [secrets, autolock, unlockKey, nodeCertificates, root], dataPaths,
        ]
        return groups.flatMap(\.self)
    }

    private var isAutolocked: Bool { facts.spec.encryptionConfig?.autoLockManagers == true }

    private var managers: CISFinding {
        let count = facts.nodes.count { $0.spec.role == "manager" }
        let subject = "the swarm has \(count) manager\(count == 1 ? "" : "s")"
        if count.isMultiple(of: 2) {
            return CISFinding(
                "7.1", .problem, "\(subject), which tolerate no more failures than \(count - 1)",
                remedy: "demote one with `swarmctl node demote NODE`: each manager holds every secret")
        }
        guard count > 3 else { return .ok("7.1", subject) }
        return CISFinding(
            "7.1", .manual, "\(subject), and so tolerates the failure of \(count / 2)",
            remedy: "if fewer failures must be tolerated, demote two with `swarmctl node demote NODE`")
    }

    private var listeners: [CISFinding] {
        let open = facts.nodeNames { $0.map { ["", "0.0.0.0", "::"].contains($0.listenHost) } == true }
        let finding = CISFinding.listing(
            open, "7.2", .problem, "nodes that accept swarm connections on every interface",
            remedy: "drain each node, leave the swarm and join again with `--listen-addr ADDRESS`")
        return [finding, silentNodes("7.2")].orOK("7.2", "every node accepts swarm connections on one address")
    }

    private func silentNodes(_ check: String) -> CISFinding? {
        .listing(
            facts.nodeNames { $0 == nil }, check, .manual, "nodes that did not report their addresses",
            remedy: "start swarmd on them, and run the check again")
    }

    private var encryption: [CISFinding] {
        let plain = facts.networks.filter { $0.spec.isOverlay && !$0.spec.isEncrypted }.map(\.spec.name)
        let finding = CISFinding.listing(
            plain, "7.3", .problem, "overlay networks without encryption",
            remedy: "remove each and create it again with `--opt encrypted`")
        return [finding].orOK("7.3", "every overlay network is encrypted")
    }

    private var secrets: CISFinding {
        let exposed = facts.activeServices.filter {
            $0.spec.taskTemplate.containerSpec?.env?.contains(where: Self.looksLikeSecret) == true
        }
        let remedy = "store credentials with `swarmctl secret create`, and give them to services with `--secret`"
        let finding = CISFinding.listing(
            exposed.map(\.spec.name), "7.4", .problem,
            "services with a variable that is named like a password, token or key", remedy: remedy)
        return finding
            ?? CISFinding(
                "7.4", .manual,
                "the swarm has \(facts.secretCount) secret\(facts.secretCount == 1 ? "" : "s"); images, configs and "
                    + "commands may hold other credentials", remedy: remedy)
    }

    /// `DB_PASSWORD=x` does. A path, a switch and `DB_PASSWORD_FILE` do not.
    private static func looksLikeSecret(_ variable: String) -> Bool {
        let name = variable.prefix { $0 != "=" }
        let value = variable.dropFirst(name.count + 1).lowercased()
        guard !value.hasPrefix("/"), !["", "0", "1", "yes", "no", "true", "false"].contains(value) else { return false }
        var words = name.uppercased().split(separator: "_")
        guard let last = words.popLast() else { return false }
        return secretWords.contains(last) || last.hasSuffix("PASSWORD")
            || (last == "KEY" && words.last.map(secretKeyKinds.contains) == true)
    }

    private var autolock: CISFinding {
        guard !isAutolocked else { return .ok("7.5", "autolock is on") }
        return CISFinding(
            "7.5", .problem, "autolock is off, so a manager's disk holds the key to every secret",
            remedy: "run `swarmctl swarm update --autolock`, and keep the unlock key outside the swarm")
    }

    private var unlockKey: CISFinding {
        CISFinding(
            "7.6", .manual,
            isAutolocked ? "the unlock key's age is not recorded" : "there is no unlock key to rotate",
            remedy: (isAutolocked ? "run" : "turn on autolock, and then run")
                + " `swarmctl swarm unlock-key --rotate` on a schedule")
    }

    private var nodeCertificates: CISFinding {
        let lifetime = facts.spec.withDefaults().caConfig?.nodeCertExpiry ?? 0
        let message = "node certificates are valid for \(GoDuration.format(lifetime)) and are renewed automatically"
        guard .nanoseconds(lifetime) > Self.shortCertificateLifetime else { return .ok("7.7", message) }
        return CISFinding(
            "7.7", .manual, message,
            remedy: "if your rules require a shorter time, run `swarmctl swarm update --cert-expiry 48h`")
    }

    private var root: CISFinding {
        let date = facts.rootCreatedAt.map { "has been valid since \($0.description.prefix(10))" }
        return CISFinding(
            "7.8", .manual, "the root CA's certificate \(date ?? "could not be read")",
            remedy: "run `swarmctl swarm ca --rotate` as often as your rules require")
    }

    private var dataPaths: [CISFinding] {
        let shared = facts.nodeNames { $0.map { $0.dataPathHost == $0.advertiseHost } == true }
        let finding = CISFinding.listing(
            shared, "7.9", .problem, "nodes with one address for both management and container traffic",
            remedy: "give each a second interface, and join again with `--advertise-addr` and `--data-path-addr`")
        return [finding, silentNodes("7.9")].orOK("7.9", "every node has a separate address for container traffic")
    }
}
