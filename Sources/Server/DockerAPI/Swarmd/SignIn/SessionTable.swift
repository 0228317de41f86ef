import LibCrypto
package import Store
package import SwarmCore
package import SwarmModel

/// The tokens that came from a sign-in, and the limits on them.
package struct SessionTable {
    static let (perSubjectMax, perProviderMax, totalMax) = (50, 1000, 4000)
    /// Other tokens stay listed after their expiry. A count bounds them, because an age would trust the leader's clock.
    static let expiredTokensMax = 1000

    /// Those that have expired or whose provider was removed. They count towards no limit.
    /// Also the other tokens that expired first, beyond ``expiredTokensMax``.
    package private(set) var ended: [ObjectID] = []
    /// The oldest first.
    private var live: [(id: ObjectID, owner: AccessToken.Session)] = []

    package init(_ store: ObjectStore, at now: Timestamp) {
        var expired: [(at: Timestamp, id: ObjectID)] = []
        for resource in store.resources(ofKind: AccessToken.kind).sorted(by: { $0.version.index < $1.version.index }) {
            guard let token = try? resource.spec.payload(as: AccessToken.self) else { continue }
            guard let owner = token.session else {
                if let end = token.expiresAt, end <= now { expired.append((end, resource.id)) }
                continue
            }
            if token.expiresAt ?? now <= now || token.hasLostProvider(in: store) {
                ended.append(resource.id)
            } else {
                live.append((resource.id, owner))
            }
        }
        ended += expired.sorted(by: <).dropLast(Self.expiredTokensMax).map(\.id)
    }

    /// The owner's oldest sessions, which must end to make room for a new one.
    func displaced(by owner: AccessToken.Session) throws(SwarmError) -> [ObjectID] {
        let surplus: [ObjectID] = live.filter { $0.owner == owner }.dropLast(Self.perSubjectMax - 1).map(\.id)
        let atProvider: Int = live.count { $0.owner.providerID == owner.providerID }
        guard !surplus.isEmpty || (atProvider < Self.perProviderMax && live.count < Self.totalMax) else {
            throw SwarmError(
                .permissionDenied,
                "sign-in refused: a provider can have \(Self.perProviderMax) sessions, and the swarm \(Self.totalMax): "
                    + "have an admin remove some with 'swarmctl token rm', and shorten the provider's Expires")
        }
        return surplus
    }

    /// A token's name, such as `corp.alice.1f2e3d4c`. It is for people to read; only the subject identifies anyone.
    static func newName(at provider: String, for claims: JSONValue) -> String {
        let names: [String] = ["preferred_username", "email", "repository", "project_path", "sub"]
        let user: String = names.compactMap { claims[$0]?.text }.first { !$0.isEmpty } ?? ""
        let plain: [Character] = "\(provider).\(user)".prefix(55).map {
            $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "_") ? $0 : "-"
        }
        return String(plain) + "." + Hexadecimal.encode(SecureRandom.bytes(4))
    }
}
