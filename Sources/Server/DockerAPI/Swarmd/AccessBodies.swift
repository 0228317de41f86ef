import APITypes
import SwarmCore
import SwarmModel

/// A grant as the request for a token.
extension RoleGrant {
    private static let lifetimes: ClosedRange<Duration> = .seconds(1)...(.seconds(10 * 365 * 24 * 3600))

    func token(_ secret: TokenSecret, at now: Timestamp) throws(SwarmError) -> AccessToken {
        var token = AccessToken(secret, role: try Role(parsing: role), stacks: stacks.map { Set($0).sorted() })
        guard let expires else { return token }
        guard let nanoseconds = try? GoDuration.parse(expires), Self.lifetimes.contains(.nanoseconds(nanoseconds))
        else {
            throw SwarmError(
                .invalidArgument,
                "invalid expiry \(String(expires.prefix(40)).debugDescription): give a duration from 1s to 87600h, "
                    + "such as 24h, or leave it out for a token that does not expire")
        }
        (token.issuedAt, token.expiresAt) = (now, now + .nanoseconds(nanoseconds))
        return token
    }
}

/// A token as the API shows it: without its hash.
struct TokenDescription: Encodable {
    var id: ObjectID
    var name: String
    var role: Role
    var stacks: [String]?
    var createdAt: Timestamp
    var createdBy: String?
    var expiresAt: Timestamp?
    var isExpired: Bool
    var issuer: String?
    var subject: String?

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case role = "Role"
        case stacks = "Stacks"
        case createdAt = "CreatedAt"
        case createdBy = "CreatedBy"
        case expiresAt = "ExpiresAt"
        case isExpired = "Expired"
        case issuer = "Issuer"
        case subject = "Subject"
    }

    init(_ resource: CustomResource, at now: Timestamp) throws(SwarmError) {
        let token = try resource.spec.payload(as: AccessToken.self)
        (id, name, createdAt) = (resource.id, resource.spec.name, resource.createdAt)
        (role, stacks, createdBy, expiresAt) = (token.role, token.stacks, token.createdBy, token.expiresAt)
        isExpired = token.expiresAt.map { $0 <= now } ?? false
        (issuer, subject) = (token.session?.issuer, token.session?.subject)
    }
}

/// A grant as a certificate's role, which does not expire.
extension RoleGrant {
    static let certificateFields: [CodingKeys] = [.name, .role, .stacks]
    private static let noRole = "none"

    init(_ entry: ClientCertificateRole) {
        self.init(name: entry.commonName, role: entry.role?.rawValue ?? Self.noRole, stacks: entry.stacks)
    }

    func entry() throws(SwarmError) -> ClientCertificateRole {
        ClientCertificateRole(
            commonName: name, role: role == Self.noRole ? nil : try Role(parsing: role, besides: [Self.noRole]),
            stacks: stacks.map { Set($0).sorted() })
    }
}

/// The response of `GET /swarmd/whoami`.
struct CallerDescription: Encodable {
    var name: String
    var role: Role
    var stacks: [String]?
    /// Of the caller's token. Only a manager knows it.
    var expiresAt: Timestamp?

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case role = "Role"
        case stacks = "Stacks"
        case expiresAt = "ExpiresAt"
    }

    init(_ principal: Principal) { (name, role, stacks) = (principal.description, principal.role, principal.stacks) }
}

extension Role {
    init(parsing text: String, besides others: [String] = []) throws(SwarmError) {
        guard let role = Role(rawValue: text) else {
            let names = (Role.allCases.map(\.rawValue) + others).joined(separator: ", ")
            throw SwarmError(
                .invalidArgument, "invalid role \(String(text.prefix(40)).debugDescription): use one of \(names)")
        }
        self = role
    }
}
