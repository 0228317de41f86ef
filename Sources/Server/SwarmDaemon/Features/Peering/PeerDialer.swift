import ClusterSecurity
import PeerRelay
import Peering
import SwarmCore
import Synchronization

/// Opens links to gateways and to nodes, and remembers which of them have failed.
final class PeerDialer: Sendable {
    /// Of a message that may hold a catalog.
    static let messageLimit: Int = 1 << 20
    /// For the TCP handshake, and again for that of TLS.
    private static let connectTimeout: Duration = .seconds(3)
    private static let responseTimeout: Duration = .seconds(15)
    private static let maximumGateways: Int = 3

    private let clock: any NodeClock
    private let failures: Mutex<RecentFailures> = Mutex(RecentFailures())

    init(clock: any NodeClock) { self.clock = clock }

    func ordered<Item>(_ items: [Item], by address: (Item) -> GatewayAddress?) -> [Item] {
        failures.withLock { $0 }.ordered(items, at: clock.now(), by: address)
    }

    /// Sends a request that has only a response.
    func ask(
        _ request: LinkRequest, gateways: [GatewayAddress], of trust: TrustBundle, tls: LinkTLS
    ) async throws(SwarmError) -> PeerCatalog? {
        let (connection, catalog) = try await open(request, gateways: gateways, of: trust, tls: tls, beside: nil)
        connection.close()
        return catalog
    }

    /// Tries the next gateway while one is unavailable.
    func open(
        _ request: LinkRequest, gateways: [GatewayAddress], of trust: TrustBundle, tls: LinkTLS,
        beside sibling: RelayConnection?
    ) async throws(SwarmError) -> (connection: RelayConnection, catalog: PeerCatalog?) {
        let verifier: PeerVerifier = PeerVerifier(trust: trust, expecting: .role(.manager))
        var reasons: [String] = []
        for address in ordered(gateways.shuffled(), by: { $0 }).prefix(Self.maximumGateways) {
            do throws(SwarmError) {
                return try await open(request, at: address, verifier, tls: tls, beside: sibling)
            } catch {
                guard error.code == .unavailable else { throw error }
                reasons.append("\(address): \(error.message)")
            }
        }
        throw SwarmError(.unavailable, "no gateway is available (\(reasons.joined(separator: "; ")))")
    }

    /// The request is sent only after the other side has been verified.
    func open(
        _ request: LinkRequest, at address: GatewayAddress, _ verifier: PeerVerifier, tls: LinkTLS,
        beside sibling: RelayConnection?
    ) async throws(SwarmError) -> (connection: RelayConnection, catalog: PeerCatalog?) {
        var opened: RelayConnection?
        var hasFailed: Bool = false
        defer { failures.withLock { $0.record(address, hasFailed: hasFailed, at: clock.now()) } }
        do throws(SwarmError) {
            let connection: RelayConnection = try await .dial(
                address.host, port: address.port, tls: tls, beside: sibling, timeout: Self.connectTimeout)
            opened = connection
            let chain: [[UInt8]] = try await connection.handshake(timeout: Self.connectTimeout)
            guard (try? verifier.verify(chain: chain, at: clock.timestamp())) != nil else {
                throw SwarmError(
                    .unavailable,
                    "its certificate is not a valid one of swarm \(verifier.trust.clusterID); another swarm has that "
                        + "address, the root CA was replaced, or a clock is wrong")
            }
            connection.send(request)
            let response: LinkResponse = try await connection.receive(
                LinkResponse.self, limit: Self.messageLimit, timeout: Self.responseTimeout)
            return (connection, try response.get())
        } catch {
            opened?.abort()
            hasFailed = error.code == .unavailable
            throw error
        }
    }
}
