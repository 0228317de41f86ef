import HostSystem
import LibCrypto
package import SwarmCore
package import SwarmModel

/// The checks of an image policy that need a registry or a scanner. Every failure is a refusal.
package struct ImageVerifier: Sendable {
    /// The longest wait for the registry in one step: resolving the tag, or finding one policy's signature.
    private static let registryTimeout: Duration = .seconds(30)
    /// The longest time that one verification can take, with both a swarm's and a stack's policy.
    package static let maximumDuration: Duration = registryTimeout * 3 + ImageScanner.maximumTimeout * 2

    private let settings: RegistrySettings
    private let credentials: RegistryCredentials?

    /// `registryAuth` is an `X-Registry-Auth` header.
    package init(settings: RegistrySettings, registryAuth: String?) throws(SwarmError) {
        (self.settings, credentials) = (settings, try RegistryCredentials(header: registryAuth))
    }

    /// Returns the image with the digest that was verified. `stack` and `service` are passed to scanners.
    package func verify(
        _ image: String, against requirements: ImageRequirements, stack: String?, service: String?
    ) async throws(SwarmError) -> String {
        var reference = try requirements.checkReference(image)
        guard requirements.needsVerification else { return image }
        let digest = try await digest(of: reference, named: image)
        let pinned = reference.digest == nil ? "\(reference.familiar)@\(digest)" : image
        (reference.tag, reference.digest) = (reference.effectiveTag, digest)
        for stored in requirements.policies where stored.policy.keys != nil {
            do throws(SwarmError) { try await requireSignature(of: reference, digest, stored.policy) } catch {
                let problem = error.code == .failedPrecondition ? error.message : "it could not be checked: \(error)"
                throw ImageRequirements.refusal(of: pinned, ["\(stored.title) requires a signature, but \(problem)"])
            }
        }
        // After the signatures, so that a scanner is not sent to fetch an image of unknown origin.
        let query = ScannerClient.Query(
            image: reference.canonical, repository: reference.repository, tag: reference.tag, digest: digest,
            stack: stack, service: service)
        for stored in requirements.policies {
            guard let violation = await scannerViolation(stored, query) else { continue }
            throw ImageRequirements.refusal(of: pinned, [violation])
        }
        return pinned
    }

    private func digest(of reference: ImageReference, named image: String) async throws(SwarmError) -> String {
        if let digest = reference.digest {
            guard ManifestDocument.isDigest(digest) else {
                throw ImageRequirements.refusal(of: image, ["only sha256 digests can be verified"])
            }
            return digest
        }
        do {
            return try await read(reference) { repository throws(SwarmError) in try await repository.resolve().digest }
        } catch {
            throw ImageRequirements.refusal(
                of: image, ["the image policy needs its digest, but the tag could not be resolved: \(error)"])
        }
    }

    private func requireSignature(
        of reference: ImageReference, _ digest: String, _ policy: ImagePolicy
    ) async throws(SwarmError) {
        let keys = try policy.verificationKeys()
        try await read(reference) { repository throws(SwarmError) in
            // Some registries hide a repository with status 404. That must count as a wrong login, not as unsigned.
            _ = try await repository.resolve()
            try await SignatureSearch.requireSignature(of: digest, by: keys, in: repository)
        }
    }

    private func scannerViolation(_ stored: StoredImagePolicy, _ query: ScannerClient.Query) async -> String? {
        guard let scanner = stored.policy.scanner else { return nil }
        do {
            return try await ScannerClient(scanner: scanner, settings: settings).rejection(of: query)
                .map { "the scanner of \(stored.title) rejected it: \($0)" }
        } catch { return "\(stored.title) requires a scanner's verdict, but the request failed: \(error)" }
    }

    /// Tries the mirrors and then the registry, as a pull does.
    private func read<Value: Sendable>(
        _ reference: ImageReference, _ body: @escaping @Sendable (Repository) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let source = ImageSource(reference, credentials: credentials, settings: settings)
        return try await Deadline.run(within: Self.registryTimeout, reference.domain) { () async throws(SwarmError) in
            try await source.read(body)
        }
    }
}
