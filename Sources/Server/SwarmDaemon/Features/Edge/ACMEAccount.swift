import Edge
import LibCrypto
import NIOHTTP1
import SwarmCore

/// The swarm's account at the CA.
///
/// The daemon registers it, because lego 5 registers only keys that it has made, and lego 4.9 takes the secret of a
/// binding only as an argument, which every user of the node can read.
struct ACMEAccount: Sendable {
    typealias Failure = ACMETransport.Failure

    private static let maximumNonces: Int = 10
    private static let maximumWaits: Int = 2

    private let transport: ACMETransport
    private let directory: JSONValue
    private(set) var url: String?

    /// For a key that it knows, the CA returns the existing account.
    static func register(_ contact: String, _ transport: ACMETransport) async throws(Failure) -> ACMEAccount {
        var waits: Int = 0
        while true {
            do throws(Failure) {
                let directory: JSONValue = try await transport.send(.GET, transport.settings.directory).body
                var account: ACMEAccount = ACMEAccount(transport: transport, directory: directory)
                account.url = try await account.create(contact).headers.first(name: "location")
                guard account.url != nil else { throw .unreachable("the CA did not name the account") }
                return account
            } catch {
                guard case .refused(let refusal) = error, refusal.isTemporary, waits < maximumWaits,
                    let wait = refusal.wait, wait <= CARefusal.waitMax
                else { throw error }
                waits += 1
                try? await Task.sleep(for: wait)
            }
        }
    }

    /// Asks once more for what lego has not logged: 4.9 drops `Retry-After`, and later ones the reason for status 503.
    func complete(_ refusal: CARefusal, host: String) async -> CARefusal {
        let servers: [Substring] = [transport.settings.server, URLParts(endpoint("newOrder")).authority]
        guard !refusal.hasReasonAndTime, servers.contains(URLParts(refusal.url).authority) else { return refusal }
        do throws(Failure) {
            if [transport.settings.directory, endpoint("newNonce")].contains(refusal.url) {
                _ = try await transport.send(.GET, refusal.url)
            } else {
                let order: JSONValue = ["identifiers": [["type": "dns", "value": .string(host)]]]
                _ = try await post(refusal.url == endpoint("newOrder") ? order : nil, to: refusal.url)
            }
        } catch {
            guard case .refused(var again) = error, again.isTemporary else { return refusal }
            again.wait = again.wait ?? refusal.wait
            return again
        }
        return refusal
    }

    private func endpoint(_ name: String) -> String { directory[name]?.text ?? "" }

    private func key() throws(Failure) -> AccountKey {
        do { return try AccountKey(pem: transport.settings.accountKey) } catch {
            throw .unreachable("cannot read the account's key: \(error)")
        }
    }

    private func create(_ contact: String) async throws(Failure) -> ACMETransport.Reply {
        let (target, binding) = (endpoint("newAccount"), transport.settings.binding)
        var fields: JSONValue = ["termsOfServiceAgreed": true, "contact": [.string("mailto:" + contact)]]
        if let binding {
            fields["externalAccountBinding"] = try key().binding(id: binding.id, secret: binding.key, url: target)
        }
        do throws(Failure) { return try await post(fields, to: target) } catch {
            guard case .refused(var refusal) = error, !refusal.isTemporary else { throw error }
            let isRequired: Bool =
                directory["meta"]?["externalAccountRequired"]?.isTrue == true
                || refusal.hasType("externalAccountRequired")
            guard isRequired || binding != nil else { throw error }
            // Some CAs accept a binding only once.
            if let reply = try? await post(["onlyReturnExisting": true], to: target) { return reply }
            let advice: String =
                binding == nil
                ? "it requires an external account binding: give LEGO_EAB_KID and LEGO_EAB_HMAC with --acme-env"
                : "check the external account binding"
            refusal.reason = "\(advice) (\(refusal.reason))"
            throw .refused(refusal)
        }
    }

    private func post(_ payload: JSONValue?, to target: String) async throws(Failure) -> ACMETransport.Reply {
        var attempts: Int = 0
        while true {
            let (signer, fresh): (AccountKey, String) = (try key(), try await nonce())
            guard let body = try? signer.request(to: target, payload, account: url, nonce: fresh) else {
                throw .unreachable("cannot sign with the account's key")
            }
            attempts += 1
            do throws(Failure) { return try await transport.send(.POST, target, body) } catch {
                guard case .refused(let refusal) = error, refusal.hasType("badNonce"), attempts < Self.maximumNonces
                else { throw error }
            }
        }
    }

    private func nonce() async throws(Failure) -> String {
        let target: String = endpoint("newNonce")
        do throws(Failure) {
            return try await transport.send(.HEAD, target).headers.first(name: "replay-nonce") ?? ""
        } catch {
            guard case .refused = error else { throw error }
            // The response to HEAD has no reason.
            return try await transport.send(.GET, target).headers.first(name: "replay-nonce") ?? ""
        }
    }
}
