import LibCrypto
import NIOCore
import NIOSSL
import SwarmModel

/// Finds out who is at the other end of a connection.
enum PeerIdentity {
    /// Call this after the first request has arrived: the TLS handshake is complete by then.
    static func resolve(_ peer: Peer, on channel: any Channel, usesTLS: Bool) async throws -> Principal.Identity {
        switch peer {
        case .unix(let uid, let gid, let pid): return .unix(uid: uid, gid: gid, pid: pid)
        case .tcp(let address):
            guard usesTLS, let certificate = try await channel.nioSSL_peerCertificate().get() else {
                return .tcp(address: address)
            }
            // TLS has verified the certificate. One without a readable common name is valid and has an empty name.
            let parsed = try? X509Certificate(der: certificate.toDERBytes())
            if let parsed { ClientCertificates.note(parsed) }
            return .certificate(name: parsed?.subject.commonNames.first ?? "", address: address)
        }
    }
}
