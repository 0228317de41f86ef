import APITypes
import SwarmCore

/// The code flow and the device flow (RFC 8628) at one provider. The daemon is the client, so it keeps the secret.
struct OAuthClient {
    enum Progress {
        case pending(slowDown: Bool)
        case approved(IdentityToken)
    }

    private typealias Reply = (status: UInt, body: JSONValue)

    let provider: IdentityProvider
    let metadata: ProviderMetadata
    let transport: any ProviderTransport

    private var clientID: String { provider.clientID ?? "" }
    private var scope: String { provider.scope(offeringGroups: metadata.offersGroups) }

    /// The provider accepts only the redirect URLs that are registered with it.
    func startInBrowser(returningTo redirect: String, at now: Timestamp) throws -> SignIn.Prompt {
        guard WebAddress.isProtected(redirect) else {
            throw SwarmError(.invalidArgument, "cannot sign in from \(redirect.quotedExcerpt): use https or localhost")
        }
        let ticket = SignInTicket(expiresAt: now + .seconds(SignInTicket.secondsMax), redirectURL: redirect)
        let fields: [String: String] = [
            "response_type": "code", "client_id": clientID, "scope": scope, "redirect_uri": redirect,
            "state": ticket.state, "nonce": ticket.nonce,
        ]
        let page: String = try metadata.start(of: .browser)
        let query: String = WebAddress.form(fields.merging(ticket.challenge) { $1 })
        return SignIn.Prompt(
            url: page + (page.contains("?") ? "&" : "?") + query, ticket: try ticket.encrypted(for: provider),
            expiresIn: SignInTicket.secondsMax)
    }

    func startOnDevice(at now: Timestamp) async throws -> SignIn.Prompt {
        var ticket = SignInTicket(expiresAt: now)
        // A Keycloak client that requires PKCE does so in this flow too.
        let fields: [String: String] = ticket.challenge.merging(["client_id": clientID, "scope": scope]) { $1 }
        // Dex reads the secret only from the form here, and misses it only after the user's approval.
        let (status, body): Reply = try await post(fields, to: metadata.start(of: .device), prefersForm: true)
        guard status != 429, body["error"] != "slow_down" else {
            throw SwarmError(
                .unavailable,
                "the identity provider's rate limit for device sign-ins is reached (status \(status)), which all users "
                    + "of this manager share: try again later, use the dashboard, or have an admin raise the limit")
        }
        // The last name is Google's.
        let pages = ["verification_uri_complete", "verification_uri", "verification_url"].compactMap { body[$0]?.text }
        guard let code = body["device_code"]?.text, let page = pages.first(where: WebAddress.isProtected) else {
            throw Self.refusal(body, lacking: "device code with an https:// page")
        }
        let seconds: Int64 = min(max(body["expires_in"]?.integer ?? .max, 1), SignInTicket.secondsMax)
        (ticket.deviceCode, ticket.expiresAt) = (code, now + .seconds(seconds))
        var prompt = SignIn.Prompt(url: page, ticket: try ticket.encrypted(for: provider), expiresIn: seconds)
        (prompt.userCode, prompt.interval) = (body["user_code"]?.text, body["interval"]?.integer)
        return prompt
    }

    /// `callback` has the parameters with which the provider sent the browser back.
    func finish(_ ticket: SignInTicket, callback: JSONValue) async throws -> Progress {
        var fields: [String: String]
        if let redirect = ticket.redirectURL {
            guard callback["state"]?.text == ticket.state else {
                throw SwarmError.signInRefused("the state is not that of this sign-in: start again")
            }
            // RFC 9207: one provider must not be sent the code of another.
            guard callback["iss"]?.text ?? provider.issuer == provider.issuer else {
                throw SwarmError.signInRefused("the browser returned from another issuer: start again")
            }
            guard let code = callback["code"]?.text else { throw Self.refusal(callback, lacking: "code") }
            fields = ["grant_type": "authorization_code", "code": code, "redirect_uri": redirect]
        } else {
            fields = ["grant_type": "urn:ietf:params:oauth:grant-type:device_code", "client_id": clientID]
            fields["device_code"] = ticket.deviceCode
        }
        fields["code_verifier"] = ticket.verifier
        let (status, body): Reply = try await post(fields, to: metadata.endpoint("token_endpoint"), prefersForm: false)
        if ticket.deviceCode != nil, let code = body["error"], code == "authorization_pending" || code == "slow_down" {
            return .pending(slowDown: code == "slow_down")
        }
        guard status != 429 else { throw Self.outage(status) }
        guard let token = body["id_token"]?.text else { throw Self.refusal(body, lacking: "identity token") }
        return .approved(try IdentityToken(token))
    }

    /// Returns the body of an OAuth error too. Providers differ in its status.
    ///
    /// A provider may list both ways to send the secret, and yet allow each client only one.
    private func post(_ fields: [String: String], to url: String, prefersForm: Bool) async throws -> Reply {
        guard provider.clientSecret != nil, metadata.acceptsSecretInForm, !metadata.needsSecretInForm else {
            return try await post(fields, to: url, secretInForm: metadata.needsSecretInForm)
        }
        let first: Reply = try await post(fields, to: url, secretInForm: prefersForm)
        // Providers word it in many ways, and a request for a device code can be repeated without harm.
        guard Self.rejectsClient(first) || prefersForm && (400...403).contains(first.status) else { return first }
        let second: Reply = try await post(fields, to: url, secretInForm: !prefersForm)
        return Self.rejectsClient(second) ? first : second
    }

    private static func rejectsClient(_ reply: Reply) -> Bool {
        guard let code = reply.body["error"]?.text else { return reply.status == 401 || reply.status == 403 }
        return code == "invalid_client" || code == "unauthorized_client"
    }

    private func post(_ fields: [String: String], to url: String, secretInForm: Bool) async throws -> Reply {
        var (fields, authorization): ([String: String], String?) = (fields, nil)
        if let secret = provider.clientSecret, !secretInForm {
            let login: String = [clientID, secret].map { $0.urlEncoded() }.joined(separator: ":")
            authorization = "Basic " + Base64.string(Array(login.utf8))
        } else {
            (fields["client_id"], fields["client_secret"]) = (clientID, provider.clientSecret)
        }
        let response = try await transport.send(to: url, form: WebAddress.form(fields), authorization: authorization)
        guard response.status < 500 else { throw Self.outage(response.status) }
        return response
    }

    private static func outage(_ status: UInt) -> SwarmError {
        SwarmError(.unavailable, "the identity provider returned status \(status): try again later")
    }

    private static func refusal(_ body: JSONValue, lacking subject: String) -> SwarmError {
        let words: String = ["error", "error_description"].compactMap { body[$0]?.text }.joined(separator: ": ")
        return .signInRefused(
            "the provider returned \(words.isEmpty ? "no " + subject : words.quotedExcerpt): start again, or have an "
                + (body["error"] == "invalid_scope"
                    ? "admin set Scopes to those that the client may request" : "admin check the client's settings"))
    }
}
