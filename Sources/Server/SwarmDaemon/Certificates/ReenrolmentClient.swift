import ClusterSecurity
import LibCrypto
import SwarmCore
import SwarmNode
import Transport

/// Finds a manager for a node whose certificate has expired, and proves to it that the node holds the old key.
///
/// Such a node cannot gossip, and the managers that it remembers may be gone. So it asks every node that it remembers.
@NodeLoop
struct ReenrolmentClient {
    private typealias ChainCheck = @Sendable ([[UInt8]]) throws(SwarmError) -> Void

    private let context: NodeContext
    private let driver: NodeDriver
    private let identity: NodeIdentity
    private let newKey: P256PrivateKey

    init(_ context: NodeContext, _ driver: NodeDriver, _ identity: NodeIdentity, newKey: P256PrivateKey) {
        (self.context, self.driver, self.identity, self.newKey) = (context, driver, identity, newKey)
    }

    func run() async throws(SwarmError) -> RenewalGrant {
        var failure: SwarmError = ManagerClient.noManager
        let managers: [String] = ManagerClient(driver: driver).routes().flatMap(\.addresses)
        for address in managers {
            do throws(SwarmError) { return try await reenrol(at: address) } catch { failure = error }
        }
        var tried: Set<String> = Set(managers)
        for peer in (driver.session?.record.peers ?? []).flatMap(\.addresses) {
            // It may have been promoted.
            if tried.insert(peer).inserted, let grant = try? await reenrol(at: peer) { return grant }
            let named: [String] = (try? await askForManagers(at: peer)) ?? []
            for address in named.prefix(NodeRecord.peersMax) where tried.insert(address).inserted {
                do throws(SwarmError) { return try await reenrol(at: address) } catch { failure = error }
            }
        }
        throw failure
    }

    private func reenrol(at address: String) async throws(SwarmError) -> RenewalGrant {
        let trust: ChainCheck = identity.trust.managerCheck(context.clock)
        // A longer timeout: the manager has answered, and may have to wait for an external CA.
        return try await ClusterCall.reenrol.send(
            proof(for: address, trust), to: address, over: context.ports.peers, timeout: ClusterLifecycle.joinTimeout,
            trust: trust)
    }

    private func askForManagers(at address: String) async throws(SwarmError) -> [String] {
        let verifier: PeerVerifier = PeerVerifier(trust: identity.trust)
        let time: Timestamp = context.clock.timestamp()
        let trust: ChainCheck = { chain throws(SwarmError) in _ = try verifier.verify(chain: chain, at: time) }
        return try await ClusterCall.managers.send(
            proof(for: address, trust), to: address, over: context.ports.peers, timeout: SwarmSession.callTimeout,
            trust: trust)
    }

    private func proof(
        for address: String, _ trust: @escaping ChainCheck
    ) async throws(SwarmError) -> ReenrolmentRequest {
        let challenge: [UInt8] = try await ClusterCall.challenge.send(
            (), to: address, over: context.ports.peers, timeout: SwarmSession.callTimeout, trust: trust)
        return try ReenrolmentRequest(of: identity, newKey: newKey, challenge: challenge)
    }
}

extension ReenrolmentRequest {
    init(of identity: NodeIdentity, newKey: P256PrivateKey, challenge: [UInt8]) throws(SwarmError) {
        let proof: Reenrolment = try Reenrolment(of: identity, newKey: newKey, challenge: challenge)
        self.init(
            challenge: Base64.string(challenge), chain: proof.chain.map { Base64.string($0) },
            request: Base64.string(proof.request), proof: Base64.string(proof.proof))
    }
}
