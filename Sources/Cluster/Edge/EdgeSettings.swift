package import APITypes
package import SwarmCore
import SwarmModel

/// How the edge orders certificates. A swarm has one such resource, which outlives the edge's service.
package struct EdgeSettings: ResourcePayload, Equatable {
    package static let kind: String = "edge"
    package static let name: String = "settings"
    package static let letsEncrypt: String = "https://acme-v02.api.letsencrypt.org/directory"
    package static let staging: String = "https://acme-staging-v02.api.letsencrypt.org/directory"

    /// In PEM. It is the same for every CA.
    package let accountKey: String
    /// The key's thumbprint (RFC 7638), with which every node answers HTTP challenges.
    package let thumbprint: String
    /// Empty if no certificates are ordered.
    package private(set) var directory: String = letsEncrypt
    package private(set) var email: String = ""
    package private(set) var caCertificates: String = ""
    package private(set) var challenge: String = "http"
    package private(set) var dnsProvider: String = ""
    package private(set) var dnsResolvers: [String] = []
    package private(set) var skipsDNSCheck: Bool = false
    /// `NAME=VALUE` entries. The audit log would name the keys of a map.
    package private(set) var environment: [String] = []
    /// Settings that lack it count as false, because their routers on port 80 may rely on being redirected.
    package private(set) var servesPlainHTTP: Bool? = true
    /// Counts the changes. Each gives failed orders another try.
    private(set) var revision: Int = 0

    package init(accountKey: String, thumbprint: String) {
        (self.accountKey, self.thumbprint) = (accountKey, thumbprint)
    }

    /// The directory's `HOST` or `HOST:PORT`.
    package var server: Substring { URLParts(directory).authority }

    package mutating func apply(_ request: EdgeSettingsRequest) throws(SwarmError) {
        var new: EdgeSettings = self
        let aliases: [String: String] = ["letsencrypt": Self.letsEncrypt, "staging": Self.staging, "none": ""]
        new.directory = request.directory.map { aliases[$0] ?? $0 } ?? directory
        // lego would trust nothing else, so the roots of one server must not stay for the next.
        new.caCertificates = request.caCertificates ?? (new.server == server ? caCertificates : "")
        new.email = request.email ?? email
        new.challenge = request.challenge ?? challenge
        new.dnsProvider = request.dnsProvider ?? dnsProvider
        new.dnsResolvers = request.dnsResolvers?.filter { !$0.isEmpty } ?? dnsResolvers
        new.skipsDNSCheck = request.skipsDNSCheck ?? skipsDNSCheck
        var replaced: [VariableOwner] = []
        if !directory.isEmpty, new.directory != directory { replaced.append(.authority) }
        if request.dnsProvider == "" || !dnsProvider.isEmpty && new.dnsProvider != dnsProvider {
            replaced.append(.dnsProvider)
        }
        let kept: [String] = environment.filter { !replaced.contains(VariableOwner(of: $0)) }
        new.environment = request.environment?.map { "\($0)=\($1)" }.sorted() ?? kept
        try new.validate()
        guard request.environment == nil || !new.wantsBinding || new.binding != nil else {
            throw SwarmError(
                .invalidArgument, "invalid external account binding: it needs LEGO_EAB_KID, and LEGO_EAB_HMAC in Base64"
            )
        }
        if new != self { new.revision += 1 }
        new.servesPlainHTTP = request.servesPlainHTTP ?? servesPlainHTTP
        self = new
    }

    package func validate() throws(SwarmError) {
        func require(_ condition: Bool, _ problem: String) throws(SwarmError) {
            guard condition else { throw SwarmError(.invalidArgument, "invalid settings of the edge: \(problem)") }
        }
        func isWord(_ text: some StringProtocol, or marks: String) -> Bool {
            text.count <= 250 && text.first != "." && text.isAlphanumeric(or: marks)
        }
        try require(
            directory.isEmpty
                || directory.hasPrefix("https://") && !server.isEmpty && isWord(server, or: "-_.:[]")
                    && isWord(directory, or: "-_.:[]/~%?=&+@"),
            "the ACME directory must be an https:// URL without a login, or letsencrypt, staging or none")
        try require(
            email.isEmpty || email.split(separator: "@").count == 2 && isWord(email, or: "@.-_+"),
            "the email address must be like admin@example.com")
        try require(["http", "dns"].contains(challenge), "the challenge must be http or dns")
        try require(challenge == "http" || !dnsProvider.isEmpty, "the DNS challenge needs a DNS provider")
        try require(
            isWord(dnsProvider, or: "-") && dnsProvider != "manual",
            "the DNS provider must be one that `lego dnshelp` lists, other than manual")
        try require(
            dnsResolvers.count <= 8 && dnsResolvers.allSatisfy { isWord($0, or: "-.:[]") },
            "give at most 8 DNS resolvers, each as HOST or HOST:PORT")
        for entry in environment {
            let name: Substring = entry.prefix { $0 != "=" }
            try require(
                !name.isEmpty && isWord(name, or: "_") && entry.count > name.count + 1 && !entry.utf8.contains(0),
                "each variable needs a name of letters, digits and _, and a value")
        }
    }

    private enum CodingKeys: String, CodingKey {
        case accountKey = "AccountKey", thumbprint = "Thumbprint", directory = "Directory", email = "Email"
        case caCertificates = "CACertificates", challenge = "Challenge", dnsProvider = "DNSProvider"
        case dnsResolvers = "DNSResolvers", skipsDNSCheck = "SkipDNSCheck", environment = "Env", revision = "Revision"
        case servesPlainHTTP = "PlainHTTP"
    }
}
