import SwarmCore

/// A signed JSON Web Token. Its claims can be read only by passing all checks.
struct IdentityToken: Sendable {
    private static let bytesMax = 48 << 10
    private static let clockSkew: Duration = .seconds(60)
    private static let subjectBytesMax = 1024

    private let algorithm: SigningKey.Algorithm
    private let keyID: String?
    private let claims: JSONValue
    private let message: [UInt8]
    private let signature: [UInt8]

    init(_ text: String) throws(SwarmError) {
        let texts: [Substring] = text.split(separator: ".", maxSplits: 3, omittingEmptySubsequences: false)
        let parts: [[UInt8]] = texts.compactMap { Base64.decode(lenient: String($0)) }
        guard text.utf8.count <= Self.bytesMax, texts.count == 3, parts.count == 3,
            let header = try? JSONValue(parsing: parts[0]), let claims = try? JSONValue(parsing: parts[1]),
            header["crit"] == nil
        else {
            throw .signInRefused("the identity token is malformed: send a signed JWT of up to 48 KiB")
        }
        let name: String = header["alg"]?.text ?? ""
        guard let algorithm = SigningKey.Algorithm(rawValue: name) else {
            throw .signInRefused(
                "the identity token has the algorithm \(name.quotedExcerpt): set the provider to RS256 or ES256")
        }
        (self.algorithm, keyID, self.claims) = (algorithm, header["kid"]?.text, claims)
        (message, signature) = (Array("\(texts[0]).\(texts[1])".utf8), parts[2])
    }

    func isSigned(by keys: [SigningKey]) -> Bool {
        keys.contains { key in
            key.algorithm == algorithm && (keyID == nil || key.id == keyID) && key.accepts(signature, over: message)
        }
    }

    /// Only the code flow has a nonce.
    func verifiedClaims(
        for provider: IdentityProvider, keys: [SigningKey], nonce: String?, at now: Timestamp
    ) throws(SwarmError) -> JSONValue {
        func refusal(_ reason: String) -> SwarmError { .signInRefused("the identity token " + reason) }
        let issuer: String = claims["iss"]?.text ?? ""
        // Google documents both spellings.
        guard (issuer == "accounts.google.com" ? "https://" + issuer : issuer) == provider.issuer else {
            throw refusal("has the issuer \(issuer.quotedExcerpt), which is not this provider's: choose another")
        }
        guard isSigned(by: keys) else { throw refusal("has a signature that none of the provider's keys made") }
        let audiences: [String] = claims["aud"].map { ([$0] + $0.elements).compactMap(\.text) } ?? []
        let expected: String = provider.audience ?? provider.clientID ?? ""
        guard audiences.contains(where: { $0.utf8.elementsEqual(expected.utf8) }) else {
            let found: String = audiences.joined(separator: ", ").quotedExcerpt
            throw refusal("has the audience \(found): request one for \(expected.quotedExcerpt)")
        }
        if provider.clientID != nil, let party = claims["azp"], party.text != expected {
            throw refusal("was issued to another client: its claim azp is \((party.text ?? "").quotedExcerpt)")
        }
        guard let expiry = time("exp") else { throw refusal("has no expiry") }
        guard now - expiry < Self.clockSkew else {
            throw refusal("expired at \(expiry): request a new one, or check this manager's clock")
        }
        for name in ["nbf", "iat"] where claims[name] != nil {
            guard let start = time(name), start <= now + Self.clockSkew else {
                throw refusal("is not valid yet by its \(name): check the clocks of the provider and this manager")
            }
        }
        guard nonce == nil || claims["nonce"]?.text == nonce else {
            throw refusal("does not have the nonce of this sign-in: start again")
        }
        guard (1...Self.subjectBytesMax).contains(claims["sub"]?.text?.utf8.count ?? 0) else {
            throw refusal("needs a subject of 1 to \(Self.subjectBytesMax) bytes")
        }
        return claims
    }

    private func time(_ name: String) -> Timestamp? {
        guard case .number(let digits)? = claims[name] else { return nil }
        return Double(digits).flatMap { Timestamp(seconds: $0) }
    }
}
