import FoundationEssentials
import LibCrypto
import SwarmCore

/// A signature that `cosign sign` attached to an image, in either of its formats. Nothing in it is trusted yet.
struct CosignSignature: Sendable {
    enum Verdict: Sendable, Equatable { case valid, otherKey, otherImage }

    /// The layer of the classic format. It holds the signed payload, and its annotation holds the signature.
    static let simpleSigningType = "application/vnd.dev.cosign.simplesigning.v1+json"
    static let signatureAnnotation = "dev.cosignproject.cosign/signature"
    /// Starts the media type of every version of Sigstore's bundle.
    static let bundleTypePrefix = "application/vnd.dev.sigstore.bundle"
    /// Tells a signature apart from attestations, which use the same bundle.
    static let predicateType = "https://sigstore.dev/cosign/sign/v1"
    private static let statementType = "application/vnd.in-toto+json"
    private static let maximumEnvelopeSignatures = 8

    /// The bytes that were signed.
    private var message: [UInt8]
    private var signatures: [[UInt8]]
    /// The images that the signed bytes name.
    private var digests: [String]

    static func mayBeStored(in layer: BlobDescriptor) -> Bool {
        layer.mediaType == simpleSigningType || layer.mediaType.hasPrefix(bundleTypePrefix)
    }

    /// Returns nil if the layer holds anything but an image's signature.
    init?(_ layer: BlobDescriptor, content: [UInt8]) {
        if layer.mediaType == Self.simpleSigningType {
            self.init(payload: content, signature: layer.annotations?[Self.signatureAnnotation] ?? "")
        } else {
            self.init(bundle: content)
        }
    }

    private init?(payload: [UInt8], signature: String) {
        guard let claims = Self.decode(SimpleSigning.self, payload)?.critical,
            claims.type == "cosign container image signature", let digest = claims.image["docker-manifest-digest"],
            let signature = Base64.decode(lenient: signature)
        else { return nil }
        (message, signatures, digests) = (payload, [signature], [digest])
    }

    private init?(bundle: [UInt8]) {
        guard let envelope = Self.decode(Bundle.self, bundle)?.dsseEnvelope, envelope.payloadType == Self.statementType,
            let payload = Base64.decode(lenient: envelope.payload),
            let statement = Self.decode(Statement.self, payload), statement.predicateType == Self.predicateType
        else { return nil }
        // DSSE signs the payload together with its type, each after its length.
        message = Array("DSSEv1 \(Self.statementType.utf8.count) \(Self.statementType) \(payload.count) ".utf8)
        message += payload
        signatures = envelope.signatures.prefix(Self.maximumEnvelopeSignatures).compactMap {
            Base64.decode(lenient: $0.sig)
        }
        digests = statement.subject.compactMap { $0.digest["sha256"].map { "sha256:" + $0 } }
    }

    func verdict(for digest: String, keys: [VerificationKey]) -> Verdict {
        guard signatures.contains(where: { signature in keys.contains { $0.accepts(signature, over: message) } })
        else { return .otherKey }
        return digests.contains(digest) ? .valid : .otherImage
    }

    private static func decode<Value: Decodable>(_ type: Value.Type, _ bytes: [UInt8]) -> Value? {
        try? JSONDecoder().decode(type, from: Data(bytes))
    }

    private struct SimpleSigning: Decodable {
        struct Claims: Decodable {
            var type: String
            var image: [String: String]
        }
        var critical: Claims
    }

    private struct Bundle: Decodable {
        struct Envelope: Decodable {
            var payload: String
            var payloadType: String
            var signatures: [Signature]
        }
        struct Signature: Decodable { var sig: String }
        var dsseEnvelope: Envelope
    }

    private struct Statement: Decodable {
        struct Subject: Decodable { var digest: [String: String] }
        var subject: [Subject]
        var predicateType: String
    }
}
