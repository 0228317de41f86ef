import SwarmCore
import SwarmModel

/// Gives a role to the identities that have all of some claims.
struct ClaimRule: Sendable, Codable {
    private static let wildcard = UInt8(ascii: "*")

    /// A value may have one `*`, which stands for any text.
    var claims: [String: String]
    var role: Role
    /// Nil if the role covers the whole swarm.
    var stacks: [String]?

    enum CodingKeys: String, CodingKey, CaseIterable { case claims = "Claims", role = "Role", stacks = "Stacks" }

    func validate() throws(SwarmError) {
        guard !claims.isEmpty else { throw SwarmError(.invalidArgument, "name at least one claim in Claims") }
        for (name, value) in claims where value.isEmpty || value.utf8.count(where: { $0 == Self.wildcard }) > 1 {
            throw SwarmError(.invalidArgument, "the claim \(name.quotedExcerpt) needs a value with at most one '*'")
        }
        try StackList.check(stacks)
    }

    /// The highest role of the matching rules, on the stacks of all those that give this role.
    static func grant(of rules: [ClaimRule], to identity: JSONValue) -> (role: Role, stacks: [String]?)? {
        let matching: [ClaimRule] = rules.filter { $0.failedClaims(of: identity).isEmpty }
        guard let role = matching.map(\.role).max() else { return nil }
        let lists: [[String]?] = matching.filter { $0.role == role }.map(\.stacks)
        return (role, lists.contains(nil) ? nil : Set(lists.flatMap { $0 ?? [] }).sorted())
    }

    /// The names of the claims that keep this rule from matching.
    func failedClaims(of identity: JSONValue) -> [String] {
        claims.filter { name, pattern in
            if name == "email", !Self.hasVerifiedEmail(identity) { return true }
            return !Self.texts(Self.claim(name, of: identity)).contains { Self.fits(Array($0.utf8), pattern) }
        }.keys.sorted()
    }

    /// Many providers let users enter any address.
    static func hasVerifiedEmail(_ identity: JSONValue) -> Bool { texts(identity["email_verified"]) == ["true"] }

    static func claim(_ name: String, of identity: JSONValue) -> JSONValue? {
        let nested: JSONValue? = name.split(separator: ".").reduce(Optional(identity)) { $0?[String($1)] }
        return identity[name] ?? nested
    }

    static func texts(_ claim: JSONValue?) -> [String] {
        switch claim {
        case .string(let text), .number(let text): [text]
        case .bool(let flag): [String(flag)]
        case .array(let elements): elements.flatMap(texts)
        default: []
        }
    }

    /// By bytes, because Swift's strings are equal when they merely look the same.
    private static func fits(_ text: [UInt8], _ pattern: String) -> Bool {
        let parts = Array(pattern.utf8).split(separator: wildcard, omittingEmptySubsequences: false)
        guard parts.count == 2 else { return text.elementsEqual(pattern.utf8) }
        return text.starts(with: parts[0]) && text.dropFirst(parts[0].count).suffix(parts[1].count) == parts[1]
    }
}
