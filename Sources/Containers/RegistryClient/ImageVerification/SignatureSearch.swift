import LibCrypto
import SwarmCore

/// Looks in one repository for a signature of one image by one of some keys, and stops at the first.
struct SignatureSearch {
    private static let maximumManifests = 64
    private static let maximumSignatures = 64
    private static let maximumSignatureBytes = 1 << 20

    private let repository: Repository
    private let digest: String
    private let keys: [VerificationKey]
    private var downloads = 0
    private var verdicts: [CosignSignature.Verdict] = []
    /// A place that cannot be read does not hide a valid signature in another.
    private var firstError: SwarmError?

    /// Throws `failedPrecondition` if every signature was read and none is valid.
    static func requireSignature(
        of digest: String, by keys: [VerificationKey], in repository: Repository
    ) async throws(SwarmError) {
        var search = SignatureSearch(repository: repository, digest: digest, keys: keys)
        if await search.findsSignature(inManifest: digest.replacing(":", with: "-") + ".sig") { return }
        if await search.findsSignatureInReferrers() { return }
        throw search.firstError ?? SwarmError(.failedPrecondition, search.reason)
    }

    private init(repository: Repository, digest: String, keys: [VerificationKey]) {
        (self.repository, self.digest, self.keys) = (repository, digest, keys)
    }

    private var reason: String {
        if verdicts.contains(.otherImage) { return "its signature was made for another digest" }
        if downloads >= Self.maximumSignatures {
            return "none of its first \(Self.maximumSignatures) signatures was made with a trusted key"
        }
        return verdicts.isEmpty ? "it has no cosign signature" : "it is not signed with a trusted key"
    }

    private mutating func findsSignatureInReferrers() async -> Bool {
        let referrers: [Referrer]
        do { referrers = try await repository.referrers(of: digest) } catch {
            firstError = firstError ?? error
            return false
        }
        for referrer in referrers.filter(Self.mayBeSignature).prefix(Self.maximumManifests) {
            if await findsSignature(inManifest: referrer.digest) { return true }
        }
        return false
    }

    /// Some clients list an artifact under the type of its empty configuration.
    private static func mayBeSignature(_ referrer: Referrer) -> Bool {
        let predicate = referrer.annotations?["dev.sigstore.bundle.predicateType"] ?? CosignSignature.predicateType
        let type = referrer.artifactType ?? ""
        let prefixes = [CosignSignature.bundleTypePrefix, "application/vnd.dev.cosign", "application/vnd.oci."]
        return predicate == CosignSignature.predicateType && (type.isEmpty || prefixes.contains { type.hasPrefix($0) })
    }

    private mutating func findsSignature(inManifest name: String) async -> Bool {
        do throws(SwarmError) {
            // cosign appends, and the newest signature is the most likely to be by a current key.
            for layer in try await repository.artifactLayers(name).reversed() {
                guard CosignSignature.mayBeStored(in: layer), layer.size <= Self.maximumSignatureBytes,
                    downloads < Self.maximumSignatures
                else { continue }
                downloads += 1
                let content = try await repository.fetch(layer, limit: Self.maximumSignatureBytes)
                guard let verdict = CosignSignature(layer, content: content)?.verdict(for: digest, keys: keys)
                else { continue }
                if verdict == .valid { return true }
                verdicts.append(verdict)
            }
        } catch { firstError = firstError ?? error }
        return false
    }
}
