package import SwarmCore

/// The requirements for the images of the whole swarm or of one stack.
package struct ImagePolicy: ResourcePayload, Equatable {
    package static let kind = "image-policy"
    package static let maximumPrefixes = 256
    package static let maximumKeys = 16
    private static let maximumKeyBytes = 4096

    /// Registries and repository prefixes. Nil allows every repository.
    package var allow: [String]?
    package var requireDigest: Bool?
    /// Public keys in PEM. An image needs a cosign signature by one of them.
    package var keys: [String]?
    package var scanner: ImageScanner?

    package init(
        allow: [String]? = nil, requireDigest: Bool? = nil, keys: [String]? = nil, scanner: ImageScanner? = nil
    ) {
        (self.allow, self.requireDigest, self.keys, self.scanner) = (allow, requireDigest, keys, scanner)
    }

    /// Whether an image must pass a check with its registry or a scanner.
    package var needsVerification: Bool { keys != nil || scanner?.onlyWarns == false }

    package func validate() throws(SwarmError) {
        guard allow != nil || requireDigest == true || keys != nil || scanner != nil else {
            throw Self.invalid("it has no requirement. To allow every image, remove the policy")
        }
        if let allow {
            guard (1...Self.maximumPrefixes).contains(allow.count) else {
                throw Self.invalid("Allow must have 1 to \(Self.maximumPrefixes) entries")
            }
            for entry in allow where RepositoryPrefix(entry) == nil {
                throw Self.invalid(
                    "\(String(entry.prefix(300)).debugDescription) is not a registry or a repository prefix. Start "
                        + "with the registry and leave out the scheme and the tag, as in registry.example.com/team or "
                        + "docker.io/library")
            }
        }
        if let keys {
            guard (1...Self.maximumKeys).contains(keys.count),
                keys.allSatisfy({ $0.utf8.count <= Self.maximumKeyBytes })
            else {
                throw Self.invalid(
                    "Keys must have 1 to \(Self.maximumKeys) public keys of at most \(Self.maximumKeyBytes) bytes each")
            }
        }
        try scanner?.validate()
    }

    package static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid image policy: \(reason)")
    }

    package enum CodingKeys: String, CodingKey, CaseIterable {
        case allow = "Allow"
        case requireDigest = "RequireDigest"
        case keys = "Keys"
        case scanner = "Scanner"
    }
}

/// A webhook that allows or rejects an image.
package struct ImageScanner: Sendable, Equatable, Codable {
    package static let defaultTimeout: Duration = .seconds(10)
    package static let maximumTimeout: Duration = .seconds(60)
    private static let maximumURLBytes = 2048
    private static let maximumTokenBytes = 8192

    package var url: String
    /// Sent as a bearer token.
    package var token: String?
    /// In nanoseconds.
    package var timeout: Int64?
    /// `enforce`, which is the default, or `warn`.
    package var mode: String?
    /// The stack whose images are not scanned if an admin deploys them, so that a stopped scanner can be repaired.
    package var exemptStack: String?

    package init(
        url: String, token: String? = nil, timeout: Int64? = nil, mode: String? = nil, exemptStack: String? = nil
    ) {
        (self.url, self.token, self.timeout, self.mode, self.exemptStack) = (url, token, timeout, mode, exemptStack)
    }

    package var onlyWarns: Bool { mode == "warn" }

    package var effectiveTimeout: Duration { timeout.map { .nanoseconds($0) } ?? Self.defaultTimeout }

    /// The form that clients see: without the token, and without the URL's query, which may hold a credential too.
    package var redacted: ImageScanner {
        let address = String(url.prefix { $0 != "?" })
        return ImageScanner(
            url: address == url ? url : address + "?<hidden>", token: token.map { _ in "<hidden>" }, timeout: timeout,
            mode: mode, exemptStack: exemptStack)
    }

    /// Errors repeat neither the URL nor the token.
    func validate() throws(SwarmError) {
        let parts: URLParts = URLParts(url, allowsQuery: true)
        let authority: Substring = parts.isWeb ? parts.authority : ""
        guard !authority.contains("@") else {
            throw ImagePolicy.invalid("the scanner's URL must not contain a login. Use the scanner's token instead")
        }
        guard let (host, port) = URLParts.split(authority), !authority.hasPrefix("["), UInt16(port ?? "0") != nil,
            host.split(separator: ".", omittingEmptySubsequences: false).allSatisfy(URLParts.isHostName),
            url.utf8.count <= Self.maximumURLBytes,
            Self.isPrintable(url), !url.contains(where: "#<>\"\\^`{|}".contains)
        else {
            throw ImagePolicy.invalid(
                "the scanner's URL must have the form https://HOST[:PORT]/PATH or http://HOST[:PORT]/PATH, and at "
                    + "most \(Self.maximumURLBytes) characters")
        }
        if let token {
            guard (1...Self.maximumTokenBytes).contains(token.utf8.count), Self.isPrintable(token), token != "<hidden>"
            else {
                throw ImagePolicy.invalid(
                    "the scanner's token must be given in full, as 1 to \(Self.maximumTokenBytes) ASCII characters "
                        + "without spaces")
            }
        }
        guard effectiveTimeout >= .milliseconds(100), effectiveTimeout <= Self.maximumTimeout else {
            throw ImagePolicy.invalid("the scanner's timeout must be between 100ms and 1m")
        }
        guard [nil, "enforce", "warn"].contains(mode) else {
            throw ImagePolicy.invalid("the scanner's mode must be enforce or warn")
        }
        if let exemptStack, (try? NameRule.checkFile(exemptStack)) == nil {
            throw ImagePolicy.invalid("the scanner's exempt stack must be the name of one stack")
        }
    }

    private static func isPrintable(_ text: String) -> Bool { text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f } }

    package enum CodingKeys: String, CodingKey, CaseIterable {
        case url = "URL"
        case token = "Token"
        case timeout = "Timeout"
        case mode = "Mode"
        case exemptStack = "ExemptStack"
    }
}

/// A policy as `GET /swarmd/image-policies` lists it.
package struct ImagePolicyListing: Sendable, Equatable, Codable {
    /// Nil for the swarm's policy.
    package var stack: String?
    package var updatedAt: Timestamp
    package var policy: ImagePolicy

    package init(stack: String?, updatedAt: Timestamp, policy: ImagePolicy) {
        (self.stack, self.updatedAt, self.policy) = (stack, updatedAt, policy)
        self.policy.scanner = policy.scanner?.redacted
    }

    enum CodingKeys: String, CodingKey {
        case stack = "Stack"
        case updatedAt = "UpdatedAt"
        case policy = "Policy"
    }
}
