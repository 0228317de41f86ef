import FoundationEssentials
import SwarmCore

/// Credentials for one registry.
package struct Login: Sendable, Equatable {
    package var username: String
    package var password: String
    /// A refresh token, which replaces the password.
    package var identityToken: String
    /// An access token, which is sent as it is.
    package var registryToken: String

    /// The server name under which Docker Hub's login is stored.
    package static let dockerHub = "https://index.docker.io/v1/"

    package init(username: String = "", password: String = "", identityToken: String = "", registryToken: String = "") {
        (self.username, self.password) = (username, password)
        (self.identityToken, self.registryToken) = (identityToken, registryToken)
    }

    var isEmpty: Bool { username.isEmpty && identityToken.isEmpty && registryToken.isEmpty }

    /// The value of an `X-Registry-Auth` header.
    package func header(server: String) -> String? {
        var fields = ["username": username, "password": password, "serveraddress": server]
        if !identityToken.isEmpty { fields["identitytoken"] = identityToken }
        if !registryToken.isEmpty { fields["registrytoken"] = registryToken }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return try? Base64.urlString(Array(encoder.encode(fields)), padded: true)
    }

    /// `host[:port]` of a server name, which may be a URL. All names of Docker Hub give `docker.io`.
    package static func host(of server: String) -> String {
        let host = URLParts(server).authority.lowercased()
        return ["index.docker.io", "registry-1.docker.io"].contains(host) ? "docker.io" : host
    }
}

/// The string members of a JSON object. Names are matched without regard to case, as Go's decoder does.
struct StringFields: Decodable {
    private var values: [String: String] = [:]

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: AnyKey.self)
        for key in container.allKeys {
            values[key.stringValue.lowercased()] = try? container.decode(String.self, forKey: key)
        }
    }

    subscript(name: String) -> String { values[name] ?? "" }
}
