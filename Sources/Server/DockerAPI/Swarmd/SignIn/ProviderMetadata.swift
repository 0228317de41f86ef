import APITypes
import SwarmCore

/// What a provider publishes about itself (OpenID Connect Discovery), with its keys.
struct ProviderMetadata: Sendable {
    private static let keysMax = 64

    private let issuer: String
    private let document: JSONValue
    private(set) var keys: [SigningKey] = []

    init(fetching issuer: String, with transport: any ProviderTransport) async throws(SwarmError) {
        let base: Substring = issuer.dropLast(issuer.hasSuffix("/") ? 1 : 0)
        (self.issuer, document) = (issuer, try await Self.get(base + "/.well-known/openid-configuration", transport))
        let named: String = document["issuer"]?.text ?? ""
        guard named == issuer else {
            throw SwarmError(.unavailable, "\(issuer) reports the issuer \(named.quotedExcerpt): set Issuer to that")
        }
        let published: [JSONValue] = try await Self.get(endpoint("jwks_uri"), transport)["keys"]?.elements ?? []
        keys = published.prefix(Self.keysMax).compactMap(SigningKey.init)
    }

    /// Basic authentication is the default.
    var needsSecretInForm: Bool {
        document["token_endpoint_auth_methods_supported"]?.elements.contains("client_secret_basic") == false
    }

    var acceptsSecretInForm: Bool {
        document["token_endpoint_auth_methods_supported"]?.elements.contains("client_secret_post") == true
    }

    /// Keycloak lists the scopes of all clients of a realm, and refuses those that this client lacks.
    var offersGroups: Bool {
        document["scopes_supported"]?.elements.contains("groups") == true && !issuer.contains("/realms/")
    }

    /// By default, authentik gives one address 20 device codes an hour.
    var rationsDeviceCodes: Bool {
        document["device_authorization_endpoint"]?.text?.hasSuffix("/application/o/device/") == true
    }

    func endpoint(_ name: String) throws(SwarmError) -> String {
        // A remote provider must not direct requests at this machine's plain HTTP ports.
        guard let url = document[name]?.text, WebAddress.isProtected(url),
            url.hasPrefix("https:") || issuer.hasPrefix("http:")
        else { throw SwarmError(.unavailable, "\(issuer) publishes no \(name) with an https:// URL") }
        return url
    }

    /// Where the browser flow or the device flow begins.
    func start(of flow: SignIn.Flow) throws(SwarmError) -> String {
        do { return try endpoint(flow == .device ? "device_authorization_endpoint" : "authorization_endpoint") } catch {
            throw SwarmError(error.code, "\(error.message): enable it there, or set Flows without \(flow.rawValue)")
        }
    }

    private static func get(_ url: String, _ transport: any ProviderTransport) async throws(SwarmError) -> JSONValue {
        let (status, body) = try await transport.send(to: url, form: nil, authorization: nil)
        guard status == 200, case .object = body else {
            throw SwarmError(
                .unavailable, "\(url) returned status \(status) and no usable JSON: check the provider and its Issuer")
        }
        return body
    }
}
