import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl policy image`.
enum ImagePolicyVerbs {
    private static let path = "/swarmd/image-policies"
    private static let stackFlag = Flag("stack", .string, "Use this stack's policy instead of the swarm's")
        .offering(.names(.stack))

    static let command = Command(
        "image", "Manage the requirements for images", children: [inspect, list, remove, set])

    private static let set = Command(
        "set", "Replace the image policy of the swarm or of a stack",
        flags: [
            Flag("allow", .list(), "Allow a registry or a repository prefix, such as registry.example.com/team"),
            Flag("key", .list(), "Require a cosign signature by one of the public keys in these files")
                .offering(.files),
            Flag("require-digest", .bool, "Refuse an image that is named without a digest"),
            Flag("scanner", .string, "Require the approval of the webhook at this URL"),
            Flag(
                "scanner-exempt-stack", .string, "Do not scan what an admin deploys into this stack, the scanner's own"
            )
            .offering(.names(.stack)),
            Flag("scanner-mode", .string, "Refuse what the scanner rejects, or only warn (\"enforce\", \"warn\")"),
            Flag("scanner-timeout", .positiveDuration, "Longest wait for the scanner", default: "10s"),
            Flag(
                "scanner-token-file", .string, "File that holds the scanner's bearer token, or \"-\" for standard input"
            )
            .offering(.files),
            stackFlag,
        ]
    ) { invocation in
        let policy = try policy(from: invocation.flags)
        try policy.validate()
        let stack = try stack(invocation)
        // This fails on Docker Engine before a credential is sent to it.
        let old = try await listings(invocation).first { $0.stack?.lowercased() == stack?.lowercased() }?.policy
        try await invocation.client.post(path(of: stack), body: policy)
        invocation.console.print("Set \(StoredImagePolicy.title(stack: stack)).")
        let dropped: [String] = old.map { droppedFlags(of: $0, in: policy) } ?? []
        guard !dropped.isEmpty else { return }
        invocation.console.complain(
            "warning: the new policy replaces one that had \(dropped.joined(separator: ", ")). To keep that, set the "
                + "policy again with all its flags.")
    }

    private static func droppedFlags(of old: ImagePolicy, in new: ImagePolicy) -> [String] {
        var flags: [String] = []
        if let allow = old.allow, new.allow == nil { flags += allow.prefix(8).map { "--allow \($0.printable)" } }
        if old.keys != nil, new.keys == nil { flags.append("--key") }
        if old.requireDigest == true, new.requireDigest != true { flags.append("--require-digest") }
        if old.scanner != nil, new.scanner == nil { flags.append("--scanner") }
        guard let old = old.scanner, let new = new.scanner else { return flags }
        if old.token != nil, new.token == nil { flags.append("--scanner-token-file") }
        if old.timeout != nil, new.timeout == nil { flags.append("--scanner-timeout") }
        if let stack = old.exemptStack, new.exemptStack == nil { flags.append("--scanner-exempt-stack \(stack)") }
        return flags
    }

    private static let remove = Command("rm", "Remove the image policy of the swarm or of a stack", flags: [stackFlag])
    {
        invocation in
        let stack = try stack(invocation)
        _ = try await invocation.client.bytes(.delete, path(of: stack))
        invocation.console.print("Removed \(StoredImagePolicy.title(stack: stack)).")
    }.aliased("remove")

    private static let inspect = Command(
        "inspect", "Display the image policy of the swarm or of a stack", flags: [Inspection.formatFlag, stackFlag]
    ) { invocation in
        let stack = try stack(invocation)
        guard let found = try await listings(invocation).first(where: { $0.stack?.lowercased() == stack?.lowercased() })
        else { throw CommandFailure("\(stack.map { "stack \($0)" } ?? "the swarm") has no image policy") }
        invocation.console.write(try Inspection.render([JSONValue(encoding: found)], format: invocation.flag("format")))
    }

    private static let list = Command("ls", "List image policies", flags: [Inspection.formatFlag]) { invocation in
        let listings = try await listings(invocation)
        if let format = invocation.flag("format"), !format.trimmed.isEmpty {
            let objects = try listings.map { try JSONValue(encoding: $0) }
            return invocation.console.write(try Inspection.render(objects, format: format))
        }
        let rows = listings.map { listing in
            let policy = listing.policy
            return [
                listing.stack ?? "(all)", policy.allow?.joined(separator: ",") ?? "(any)",
                policy.requireDigest == true ? "required" : "optional", String(policy.keys?.count ?? 0),
                (policy.scanner?.url ?? "") + (policy.scanner?.onlyWarns == true ? " (warns)" : ""),
            ]
        }
        invocation.console.write(Table([["STACK", "ALLOW", "DIGEST", "KEYS", "SCANNER"]] + rows).text)
    }.aliased("list")

    private static func path(of stack: String?) -> String { stack.map { "\(path)/\($0)" } ?? path }

    /// An unset shell variable must not turn a change to a stack's policy into one to the swarm's.
    private static func stack(_ invocation: Invocation) throws -> String? {
        guard let stack = invocation.flag("stack") else { return nil }
        guard !stack.isEmpty, !stack.hasPrefix("."), !stack.contains("/") else {
            throw CommandFailure("--stack needs the name of a stack")
        }
        return stack
    }

    private static func listings(_ invocation: Invocation) async throws -> [ImagePolicyListing] {
        try await invocation.client.get(path)
    }

    private static func policy(from flags: ParsedFlags) throws -> ImagePolicy {
        var policy = ImagePolicy(requireDigest: flags.isOn("require-digest") ? true : nil)
        if flags.isSet("allow") { policy.allow = flags.list("allow") }
        if flags.isSet("key") { policy.keys = try flags.list("key").map(publicKey) }
        guard let url = flags.text("scanner") else {
            let others: [String] = ["scanner-exempt-stack", "scanner-mode", "scanner-timeout", "scanner-token-file"]
            guard let stray = others.first(where: flags.isSet) else { return policy }
            throw CommandFailure("--\(stray) can only be used with --scanner")
        }
        policy.scanner = ImageScanner(
            url: url, token: try flags.text("scanner-token-file").map { try TextFile.read($0).trimmed },
            timeout: try flags.text("scanner-timeout").map { try GoDuration.parse($0) },
            mode: flags.text("scanner-mode"), exemptStack: flags.text("scanner-exempt-stack"))
        return policy
    }

    private static func publicKey(_ file: String) throws -> String {
        let text = try TextFile.text(file).text.trimmed
        guard !text.contains("PRIVATE KEY") else {
            throw CommandFailure("\(file) holds a private key: use the public key, such as cosign.pub")
        }
        return text + "\n"
    }
}
