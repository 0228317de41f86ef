import Store
import SwarmCore
import SwarmModel

extension AccessToken {
    /// Who signed in.
    struct Session: Sendable, Codable, Equatable {
        var providerID: ObjectID
        var issuer: String
        var subject: String
    }

    /// Removing a provider ends all its sessions in that one write.
    func hasLostProvider(in store: ObjectStore) -> Bool {
        session.map { store.resources[$0.providerID] == nil } ?? false
    }

    /// The caller's token, if it came from a sign-in.
    static func ofSession(_ caller: Principal, in store: ObjectStore) throws -> (id: ObjectID, token: AccessToken)? {
        guard case .token(let id, let name) = caller.credential else { return nil }
        guard let token = try store.resources[id]?.spec.payload(as: AccessToken.self) else {
            throw SwarmError(.unauthenticated, "the token \(name) was revoked")
        }
        return token.session == nil ? nil : (id, token)
    }

    /// A token that a session creates is a session too, so that a chain of tokens gains no time.
    mutating func inheritSession(of caller: Principal, in store: ObjectStore, at now: Timestamp) throws {
        guard let parent = try Self.ofSession(caller, in: store)?.token, let end = parent.expiresAt else { return }
        guard let expiresAt, expiresAt <= end else {
            let rest: String = GoDuration.format((end.seconds - now.seconds) * 1_000_000_000)
            throw SwarmError(
                .permissionDenied,
                "permission denied: a session cannot create a token that outlives it: give --expires below \(rest), "
                    + "or create the token without signing in, on a manager")
        }
        session = parent.session
    }
}
