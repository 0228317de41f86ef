package import SwarmCore

/// The body of `POST /swarmd/edge`. An absent value stays as it is, and an empty one is cleared.
package struct EdgeSettingsRequest: Sendable, Codable, Equatable {
    /// The URL of an ACME directory, `letsencrypt`, `staging` or `none`.
    package var directory: String?
    package var email: String?
    package var caCertificates: String?
    /// `http` or `dns`.
    package var challenge: String?
    package var dnsProvider: String?
    package var dnsResolvers: [String]?
    package var skipsDNSCheck: Bool?
    /// lego's variables. They replace all earlier ones.
    package var environment: [String: String]?
    /// Whether routers that name the entry point `http` are served there, and not redirected.
    package var servesPlainHTTP: Bool?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case directory = "Directory", email = "Email", caCertificates = "CACertificates", challenge = "Challenge"
        case dnsProvider = "DNSProvider", dnsResolvers = "DNSResolvers", skipsDNSCheck = "SkipDNSCheck"
        case environment = "Env", servesPlainHTTP = "PlainHTTP"
    }
}

/// The body of `POST /swarmd/edge-certificates`, in PEM.
package struct EdgeCertificateUpload: Sendable, Codable {
    package var certificate: String
    package var key: String

    package init(certificate: String, key: String) { (self.certificate, self.key) = (certificate, key) }

    enum CodingKeys: String, CodingKey { case certificate = "Certificate", key = "Key" }
}

/// The body of `POST /swarmd/edge-certificates/import`: Traefik's `acme.json`, or a service that persists one.
package struct EdgeImportRequest: Sendable, Codable {
    package var file: String?
    package var service: String?

    package init(file: String? = nil, service: String? = nil) { (self.file, self.service) = (file, service) }

    enum CodingKeys: String, CodingKey { case file = "File", service = "Service" }
}

/// The response to a change of the edge.
package struct EdgeChange: Sendable, Codable {
    package var hosts: [String]
    package var warnings: [String]

    package init(hosts: [String] = [], warnings: [String] = []) { (self.hosts, self.warnings) = (hosts, warnings) }

    enum CodingKeys: String, CodingKey { case hosts = "Hosts", warnings = "Warnings" }
}

/// The response of `GET /swarmd/edge`. It holds no secret.
package struct EdgeReport: Sendable, Codable {
    package struct Host: Sendable, Codable, Equatable {
        /// Empty for a service that has an error and no host.
        package var name: String
        package var stacks: [String] = []
        package var services: [String] = []
        /// `acme`, `uploaded`, `pending` or `none`.
        package var certificate: String = "none"
        package var issuer: String?
        package var expiresAt: Timestamp?
        package var nextOrderAt: Timestamp?
        package var error: String?

        package init(_ name: String) { self.name = name }

        enum CodingKeys: String, CodingKey {
            case name = "Host", stacks = "Stacks", services = "Services", certificate = "Certificate"
            case issuer = "Issuer", expiresAt = "ExpiresAt", nextOrderAt = "NextOrderAt", error = "Error"
        }
    }

    package var isEnabled: Bool
    /// Empty without ACME, and nil if the edge has never been enabled.
    package var directory: String?
    package var hosts: [Host]

    package init(isEnabled: Bool, directory: String?, hosts: [Host]) {
        (self.isEnabled, self.directory, self.hosts) = (isEnabled, directory, hosts)
    }

    enum CodingKeys: String, CodingKey { case isEnabled = "Enabled", directory = "Directory", hosts = "Hosts" }
}
