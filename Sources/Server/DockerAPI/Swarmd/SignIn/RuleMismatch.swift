import SwarmCore

/// Says why no rule matches an identity. It shows the identity's own values, and never those that the rules want,
/// because anyone can get a token from some providers.
enum RuleMismatch {
    private static let reasonsMax: Int = 4

    /// The rules that come closest are explained first.
    static func explain(_ rules: [ClaimRule], for identity: JSONValue) -> String {
        let failed: [String] = rules.map { $0.failedClaims(of: identity) }.sorted { $0.count < $1.count }.flatMap(
            \.self)
        let names: [String] = failed.withoutRepeats
        return names.prefix(reasonsMax).map { reason($0, rules, identity) }.joined(separator: "; ")
    }

    private static func reason(_ name: String, _ rules: [ClaimRule], _ identity: JSONValue) -> String {
        let claim: String = "the claim " + name.quotedExcerpt
        guard let value = ClaimRule.claim(name, of: identity) else {
            let names: String = identity.members.map(\.key).sorted().joined(separator: " ")
            return "\(claim) is missing, and may need a scope in Scopes or a mapper at the provider (the token has "
                + "\(names.quotedExcerpt))"
        }
        if name == "email", !ClaimRule.hasVerifiedEmail(identity) {
            let state: String = ClaimRule.texts(identity["email_verified"]).first?.quotedExcerpt ?? "missing"
            return "\(claim) does not count, because email_verified is \(state)"
        }
        let texts: [String] = ClaimRule.texts(value)
        guard !texts.isEmpty else { return "\(claim) is empty, or an object" }
        let wanted: Set<String> = Set(rules.compactMap { $0.claims[name] })
        let differsBySlash: Bool = texts.contains {
            wanted.contains($0.hasPrefix("/") ? String($0.dropFirst()) : "/" + $0)
        }
        return "\(claim) has \(texts.joined(separator: ", ").quotedExcerpt), and a rule wants another value"
            + (differsBySlash ? " (they differ in a leading slash)" : "")
    }
}
