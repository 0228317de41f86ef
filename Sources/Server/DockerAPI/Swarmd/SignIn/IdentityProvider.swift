import APITypes
import FoundationEssentials
import Store
import SwarmCore
import SwarmModel

/// An OpenID Connect provider with its rules, as an admin sends it and as the swarm stores it.
struct IdentityProvider: ResourcePayload {
    static let kind = "identity-provider"
    private static let rulesMax = 256
    private static let lifetimes: ClosedRange<Duration> = .seconds(1)...(.seconds(24 * 3600))

    var issuer: String
    /// For people. A provider has either this or an audience.
    var clientID: String?
    var clientSecret: String?
    var flows: [SignIn.Flow]?
    var scopes: [String]?
    /// For CI jobs.
    var audience: String?
    var expires: String?
    var rules: [ClaimRule]
    /// Encrypts each ``SignInTicket``. Only the daemon sets it, and no response has it.
    var ticketKey: [UInt8]?

    enum CodingKeys: String, CodingKey, CaseIterable {
        case issuer = "Issuer", clientID = "ClientID", clientSecret = "ClientSecret", flows = "Flows"
        case scopes = "Scopes", audience = "Audience", expires = "Expires", rules = "Rules", ticketKey = "TicketKey"
    }

    var offeredFlows: [SignIn.Flow] { audience == nil ? flows ?? [.browser, .device] : [.exchange] }
    var lifetime: Duration { .nanoseconds((try? GoDuration.parse(expires ?? (audience == nil ? "8h" : "1h"))) ?? 0) }

    init(parsing bytes: [UInt8]) throws(SwarmError) {
        guard let document = try? JSONValue(parsing: bytes) else { throw Self.invalid("send a JSON object") }
        try Self.check(document, fields: CodingKeys.allCases.filter { $0 != .ticketKey })
        for rule in document["Rules"]?.elements ?? [] {
            try Self.check(rule, fields: ClaimRule.CodingKeys.allCases)
            _ = try Role(parsing: rule["Role"]?.text ?? "")
        }
        guard (document["Flows"]?.elements ?? []).allSatisfy({ $0 == "browser" || $0 == "device" }) else {
            throw Self.invalid("Flows can have browser and device")
        }
        do { self = try JSONDecoder().decode(Self.self, from: Data(bytes)) } catch {
            throw Self.invalid((error as? DecodingError)?.words(of: "the body") ?? "send a JSON object")
        }
        try validate()
    }

    func validate() throws(SwarmError) {
        guard WebAddress.isProtected(issuer), !issuer.contains("?") else {
            throw Self.invalid("Issuer must be an https:// URL without a query, as the claim iss of its tokens has it")
        }
        guard (clientID == nil) != (audience == nil), (clientID ?? audience) != "" else {
            throw Self.invalid("give either ClientID, for people, or Audience, for CI jobs")
        }
        guard audience == nil || (clientSecret == nil && flows == nil && scopes == nil) else {
            throw Self.invalid("ClientSecret, Flows and Scopes have no effect with Audience: leave them out")
        }
        guard Self.lifetimes.contains(lifetime) else { throw Self.invalid("Expires must be from 1s to 24h") }
        guard (1...Self.rulesMax).contains(rules.count) else { throw Self.invalid("give 1 to \(Self.rulesMax) Rules") }
        for (index, rule) in rules.enumerated() {
            do { try rule.validate() } catch { throw Self.invalid("rule \(index + 1): \(error.message)") }
        }
    }

    /// Dex and others send groups only for a scope of that name.
    func scope(offeringGroups: Bool) -> String {
        let needsGroups: Bool = offeringGroups && rules.contains { $0.claims["groups"] != nil }
        let usual: [String] = needsGroups ? ["email", "groups", "profile"] : ["email", "profile"]
        return Set(scopes ?? usual).union(["openid"]).sorted().joined(separator: " ")
    }

    static func find(_ name: String, in store: ObjectStore) throws(SwarmError) -> CustomResource {
        guard let found = store.resource(ofKind: kind, named: name) else {
            throw SwarmError(.notFound, "identity provider \(name.quotedExcerpt) not found")
        }
        return found
    }

    static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid identity provider: \(reason)")
    }

    /// A misspelled or empty `Stacks` would otherwise give a role on the whole swarm.
    private static func check(_ object: JSONValue, fields: [some CodingKey]) throws(SwarmError) {
        let names: [String] = fields.map(\.stringValue)
        for member in object.members {
            guard names.contains(member.key) else {
                throw invalid("unknown field \(member.key.quotedExcerpt): use \(names.joined(separator: ", "))")
            }
            guard member.value != .null else { throw invalid("\(member.key) has no value: give one, or leave it out") }
        }
    }
}
