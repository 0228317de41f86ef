import FoundationEssentials
import SwarmCore
import SwarmModel

/// The client's registry logins, from the header `X-Registry-Config`.
struct RegistryLoginTable: Sendable {
    private struct Login: Codable, Sendable {
        var username: String?
        var password: String?
        var auth: String?
        var identitytoken: String?
        var registrytoken: String?
    }

    private var logins: [String: Login] = [:]

    /// As in Docker, a header that cannot be read counts as empty.
    init(header: String?) {
        let all = try? JSONDecoder().decode(
            [String: Login].self, from: Data(Base64.decode(lenient: header ?? "") ?? []))
        for (server, login) in all ?? [:] {
            let host = URLParts(server).authority
            logins[host == "index.docker.io" ? ImageReference.defaultDomain : String(host)] = login
        }
    }

    /// The `X-Registry-Auth` header for an image's registry.
    func header(for image: String) -> String? {
        ImageReference(image).flatMap { logins[$0.domain] }.flatMap(Self.header(of:))
    }

    /// Without a user name, the secret is an identity token.
    static func header(username: String, secret: String) -> String? {
        header(of: username.isEmpty ? Login(identitytoken: secret) : Login(username: username, password: secret))
    }

    private static func header(of login: Login) -> String? {
        try? Base64.urlString(Array(JSONEncoder().encode(login)), padded: true)
    }
}
