import AsyncHTTPClient
import ClusterSecurity
import FoundationEssentials
import HostSystem
import LibCrypto
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import SwarmCore

/// What CFSSL's `sign` is asked, filled in as SwarmKit does it (`PrepareCSR` in moby/swarmkit, ca/certificates.go).
///
/// JSON: `{"certificate_request": PEM, "subject": {"CN": NODE, "names": [{"O": CLUSTER, "OU": ROLE}]}, "hosts": […]}`.
struct SigningOrder: Encodable, Sendable {
    struct Subject: Encodable, Sendable {
        struct Name: Encodable, Sendable {
            var organization: String
            var organizationalUnit: String

            enum CodingKeys: String, CodingKey { case organization = "O", organizationalUnit = "OU" }
        }
        var commonName: String
        var names: [Name]

        enum CodingKeys: String, CodingKey { case commonName = "CN", names }
    }
    var request: String
    var subject: Subject
    var hosts: [String]
    /// Which of the CA's sets of rules, and which of its keys; its defaults when the operator names none.
    var profile: String?
    var label: String?

    enum CodingKeys: String, CodingKey { case request = "certificate_request", subject, hosts, profile, label }

    /// - Parameter options: what stands in `--external-ca` beside the protocol, the address and the certificate.
    init(_ request: X509Request, for node: NodePrincipal, options: [String: String]) {
        self.request = String(decoding: request.pem, as: UTF8.self)
        subject = Subject(
            commonName: node.nodeID,
            names: [Subject.Name(organization: node.clusterID, organizationalUnit: node.role.rawValue)])
        hosts = CertificateAuthority.dnsNames(of: node)
        (profile, label) = (options["profile"], options["label"])
    }
}

/// What CFSSL answers: `{"success": true, "result": {"certificate": PEM}}`, or `errors` that say why not.
struct SigningAnswer: Decodable {
    struct Signed: Decodable { var certificate: String? }
    struct Fault: Decodable { var message: String? }
    var success: Bool?
    var result: Signed?
    var errors: [Fault]?

    /// The certificate in an answer, which nobody has judged yet; the CA's own words where it gives none.
    static func certificate(status: UInt, _ body: [UInt8]) throws(SwarmError) -> X509Certificate {
        let answer = try? JSONDecoder().decode(SigningAnswer.self, from: Data(body))
        guard status == 200, answer?.success == true, let text = answer?.result?.certificate else {
            let reasons = (answer?.errors ?? []).compactMap(\.message).joined(separator: "; ")
            throw SwarmError(
                .failedPrecondition,
                reasons.isEmpty
                    ? "it returned status \(status) and no certificate"
                    : "it refuses: \(reasons.prefix(500))")
        }
        guard let certificate = (try? CertificateText.parse(text))?.first else {
            throw SwarmError(.failedPrecondition, "its response is not a PEM certificate")
        }
        return certificate
    }
}

/// Asks external CAs for signatures, over TLS with certificates at both ends.
struct ExternalSigner: Sendable {
    /// As much as SwarmKit reads: many times the largest certificate.
    private static let answerBytesMax = 256 << 10

    private let tls: TLSConfiguration
    /// For one CA to answer, from the first packet to the last.
    private let patience: Duration

    /// - Parameters:
    ///   - identity: whose certificate is shown.
    ///   - roots: PEM; the CA's own certificate must be of one of them, and name its host.
    init(as identity: NodeIdentity, trusting roots: String, patience: Duration) throws(SwarmError) {
        let material = TLSMaterial(identity: identity)
        var configuration = TLSConfiguration.client()
        do {
            configuration.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(Array(roots.utf8)))
            configuration.certificateChain = try NIOSSLCertificate.fromPEMBytes(material.certificateChainPEM)
                .map { .certificate($0) }
            configuration.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: material.privateKeyPEM, format: .pem))
        } catch {
            throw SwarmError(.internal, "this node's certificate and key cannot be used for TLS", cause: "\(error)")
        }
        (tls, self.patience) = (configuration, patience)
    }

    /// One `POST`, and the certificate in its answer.
    func ask(_ url: String, _ order: SigningOrder) async throws(SwarmError) -> X509Certificate {
        var request = HTTPClientRequest(url: url)
        request.method = .POST
        request.headers.add(name: "content-type", value: "application/json")
        request.body = .bytes(ByteBuffer(bytes: try ClusterCall.encode(order)))
        // One for each exchange: a client that is shared would keep every key that it was ever given.
        let client = HTTPClient.make(tls: tls, timeout: .init(connect: .seconds(2)))
        let result = await Deadline.value(within: patience) { [request] () -> Result<X509Certificate, any Error> in
            do {
                let (status, body) = try await client.fetch(request, limit: Self.answerBytesMax)
                return .success(try SigningAnswer.certificate(status: status, body))
            } catch { return .failure(error) }
        }
        // Nobody waits for the other end's farewell.
        Task { try? await client.shutdown() }
        switch result ?? .failure(CancellationError()) {
        case .success(let certificate): return certificate
        case .failure(let error as SwarmError): throw error
        case .failure(let error): throw SwarmError(.unavailable, Self.words(error))
        }
    }

    private static func words(_ error: any Error) -> String {
        let late = "the request timed out"
        switch error {
        case is CancellationError: return late
        case let error as HTTPClientError:
            let delays: [HTTPClientError] = [
                .cancelled, .connectTimeout, .getConnectionFromPoolTimeout, .tlsHandshakeTimeout,
            ]
            return delays.contains(error) ? late : error.shortDescription
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            return "its TLS certificate does not match the host name in the URL"
        case is NIOTooManyBytesError: return "its response is larger than \(answerBytesMax) bytes"
        case let error as NIOSSLError where TLSFailure(error) == .untrusted:
            return "its TLS certificate is not signed by the swarm's root CA"
        default: return "\(error)"
        }
    }
}
