import APITypes
import FoundationEssentials
import SwarmClient
import SwarmCore

/// `swarmctl identity …`.
enum IdentityVerbs {
    private static let path: String = "/swarmd/identity"
    private static let renewalTimeout: Duration = .seconds(30)

    static let command: Command = Command(
        "identity", "Manage the certificates and tokens of services", children: [bundle, keys, list, rotate, set])

    private static let bundle: Command = Command("bundle", "Print the roots that verify services' certificates") {
        invocation in invocation.console.write(try await trust(invocation).bundle)
    }

    private static let keys: Command = Command(
        "keys", "Print the keys that verify services' tokens, or write them to a directory for a web server",
        usage: "[OPTIONS] [PATH]", arguments: .atMost(1),
        flags: [Flag("pem", .bool, "Print PEM instead of a JSON Web Key Set")]
    ) { invocation in
        guard invocation.arguments.isEmpty || !invocation.isOn("pem") && invocation.arguments != [""] else {
            throw CommandFailure("give either --pem or the name of a directory")
        }
        let trust: IdentityTrust = try await Self.trust(invocation)
        guard let directory = invocation.arguments.first else {
            return invocation.console.write(
                invocation.isOn("pem") ? trust.publicKeys.joined() : keySet(trust).indented + "\n")
        }
        for (name, content) in try site(trust) {
            let file: URL = URL(filePath: directory + "/" + name)
            do {
                try FileManager.default.createDirectory(
                    at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data((content.indented + "\n").utf8).write(to: file, options: .atomic)
            } catch { throw CommandFailure("cannot write \(directory)/\(name): \(error)") }
            invocation.console.print("\(directory)/\(name)")
        }
    }

    private static let list: Command = Command(
        "ls", "List the identities that tasks hold, and why renewals fail", flags: [ListFlags.format]
    ) { invocation in
        let columns: [Column] = [
            Column("ID", "ID"), Column("Task", "TASK"), Column("Node", "NODE"), Column("Identity", "IDENTITY"),
            Column("State", "STATE"), Column("Expires", "EXPIRES"), Column("Error", "ERROR"),
        ]
        let now: Timestamp = Timestamp(nanoseconds: WallClock.nanoseconds)
        let all: [TaskIdentityStatus] = try await tasks(invocation).sorted { NaturalOrder.precedes($0.task, $1.task) }
        let rows: [[String: JSONValue]] = all.map { task in
            let end: String? = task.expiresAt.map { $0 > now ? "in " + Age.text($0 - now).lowercased() : "expired" }
            let row: [String: String?] = [
                "ID": task.id, "Task": task.task, "Node": task.node, "Identity": task.identity,
                "State": task.state.rawValue, "Expires": end, "Error": task.error,
            ]
            return row.mapValues { JSONValue.string($0 ?? "") }
        }
        let listing: Listing = Listing(columns: columns, shown: columns.dropFirst().map(\.key), rows: rows)
        invocation.console.write(try listing.render(format: invocation.flag("format")))
    }.aliased("list")

    private static let rotate: Command = Command(
        "rotate", "Sign with the next root and token key, which are already published, and renew every task",
        flags: [
            Flag("force", short: "f", .bool, "Go on although some tasks cannot be renewed"),
            Flag("revoke", .bool, "After a leak: replace the next keys too, and stop trusting all old ones"),
        ]
    ) { invocation in
        let steps: [String] = invocation.isOn("revoke") ? ["rotate", "rotate", "revoke"] : ["rotate"]
        try await awaitTasks(invocation, after: "the keys were not changed")
        for (index, step) in steps.enumerated() {
            _ = try await invocation.client.bytes(
                .post, path + "/" + step, invocation.isOn("force") ? ["force": "true"] : [:])
            let isLast: Bool = index == steps.count - 1
            try await awaitTasks(invocation, after: isLast ? "the keys were changed" : "the old keys are still trusted")
        }
        invocation.console.print(
            invocation.isOn("revoke")
                ? "Replaced all keys. Give verifiers outside the swarm the new ones now."
                : "Rotated. Give verifiers outside the swarm the new keys before the next rotation.")
    }

    private static let set: Command = Command(
        "set", "Change the issuer of services' tokens, and renew every task",
        flags: [
            Flag("issuer", .string, "URL at which the files of \"identity keys\" are served; empty for the default")
        ]
    ) { invocation in
        guard let issuer = invocation.flag("issuer") else { throw CommandFailure("nothing to set: give --issuer URL") }
        let trust: IdentityTrust = try await post(IdentitySettings(issuer: issuer), invocation)
        try await awaitTasks(invocation, after: "the issuer was set")
        invocation.console.print(trust.issuer)
    }

    /// The key set comes first, so that the discovery document never names a missing file.
    private static func site(_ trust: IdentityTrust) throws -> [(String, JSONValue)] {
        guard URLParts(trust.issuer).isWeb else {
            throw CommandFailure("discovery needs the URL of these files: run `swarmctl identity set --issuer URL`")
        }
        let address: String = trust.issuer + (trust.issuer.hasSuffix("/") ? "" : "/") + "jwks.json"
        let discovery: JSONValue = [
            "issuer": .string(trust.issuer), "jwks_uri": .string(address),
            "response_types_supported": .array(["id_token"]), "subject_types_supported": .array(["public"]),
            "id_token_signing_alg_values_supported": .array(["ES256"]),
        ]
        return [("jwks.json", keySet(trust)), (".well-known/openid-configuration", discovery)]
    }

    private static func keySet(_ trust: IdentityTrust) -> JSONValue {
        ["keys": .array(trust.keys.map { JSONValue(sorted: $0.mapValues(JSONValue.string)) })]
    }

    /// An admin can set up a verifier before any service has an identity.
    private static func trust(_ invocation: Invocation) async throws -> IdentityTrust {
        do throws(SwarmError) { return try await invocation.client.get(path) } catch let missing {
            guard missing.code == .notFound else { throw missing }
            do throws(SwarmError) { return try await post(IdentitySettings(), invocation) } catch {
                throw error.code == .permissionDenied ? missing : error
            }
        }
    }

    private static func post(_ body: IdentitySettings, _ invocation: Invocation) async throws(SwarmError)
        -> IdentityTrust
    {
        try EngineClient.decode(await invocation.client.post(path, body: body))
    }

    private static func tasks(_ invocation: Invocation) async throws(SwarmError) -> [TaskIdentityStatus] {
        try await invocation.client.get(path + "/tasks")
    }

    private static func awaitTasks(_ invocation: Invocation, after outcome: String) async throws {
        let wait = Wait(invocation, limit: Wait.Limit(duration: renewalTimeout))
        try await wait.until {
            let behind: [TaskIdentityStatus] = try await tasks(invocation).filter(\.isBehind)
            if behind.isEmpty { return nil }
            let lines: String = behind.prefix(10).map(\.summary).joined(separator: "; ")
            if invocation.isOn("force"), wait.isOverdue || behind.allSatisfy({ $0.error != nil }) {
                invocation.console.complain("WARNING: not renewed: " + lines)
                return nil
            }
            return Wait.Pending { _ in
                "\(outcome), and these tasks are not known to be up to date: \(lines). Run `swarmctl doctor` on "
                    + "their nodes; `identity rotate --force` goes on without them"
            }
        }
    }
}
