import HostSystem
import LibCrypto
package import SwarmCore
package import SwarmModel

/// The checks of an image policy that need a registry or a scanner. Every failure is a refusal, unless a scanner only
/// warns.
package struct ImageVerifier: Sendable {
    /// The longest wait for the registry in one step: resolving the tag, or finding one policy's signature.
    private static let registryTimeout: Duration = .seconds(30)
    /// The longest time that one verification can take, with both a swarm's and a stack's policy.
    package static let maximumDuration: Duration = registryTimeout * 3 + ImageScan.maximumDuration * 2

    private let settings: RegistrySettings
    private let credentials: RegistryCredentials?
    package let scan: ImageScan

    /// `registryAuth` is an `X-Registry-Auth` header.
    package init(settings: RegistrySettings, registryAuth: String?, scan: ImageScan) throws(SwarmError) {
        (self.settings, credentials, self.scan) = (settings, try RegistryCredentials(header: registryAuth), scan)
    }

    /// Returns the image with the digest that was verified, and the warnings of the scanners that have allowed it.
    package func verify(
        _ image: String, against requirements: ImageRequirements
    ) async throws(SwarmError) -> (image: String, warnings: [String]) {
        var reference = try requirements.checkReference(image)
        guard requirements.needsVerification else { return (image, []) }
        let digest: String
        do { digest = try await self.digest(of: reference) } catch {
            throw ImageRequirements.refusal(of: image, [error.message])
        }
        let pinned = reference.digest == nil ? "\(reference.familiar)@\(digest)" : image
        (reference.tag, reference.digest) = (reference.effectiveTag, digest)
        for stored in requirements.policies where stored.policy.keys != nil {
            do throws(SwarmError) { try await requireSignature(of: reference, digest, stored.policy) } catch {
                let problem = error.code == .failedPrecondition ? error.message : "it could not be checked: \(error)"
                throw ImageRequirements.refusal(of: pinned, ["\(stored.title) requires a signature, but \(problem)"])
            }
        }
        // After the signatures, so that a scanner is not sent to fetch an image of unknown origin.
        let enforcing: [StoredImagePolicy] = requirements.policies.filter { $0.policy.scanner?.onlyWarns == false }
        let outcome: ImageScan.Outcome = await scan.run(on: reference.canonical, digest: digest, under: enforcing)
        if let violation = outcome.violation { throw ImageRequirements.refusal(of: pinned, [violation]) }
        return (pinned, outcome.warnings)
    }

    /// Asks the scanners that only warn.
    package func warnings(about image: String, under requirements: ImageRequirements) async -> [String] {
        let warning: [StoredImagePolicy] = requirements.policies.filter { $0.policy.scanner?.onlyWarns == true }
        guard !warning.isEmpty, var reference = ImageReference(image) else { return [] }
        do throws(SwarmError) {
            let digest: String = try await digest(of: reference)
            (reference.tag, reference.digest) = (reference.effectiveTag, digest)
            return await scan.run(on: reference.canonical, digest: digest, under: warning).warnings
        } catch { return ["image \(image) was not scanned: \(error.message)"] }
    }

    private func digest(of reference: ImageReference) async throws(SwarmError) -> String {
        if let digest = reference.digest {
            guard ManifestDocument.isDigest(digest) else {
                throw SwarmError(.invalidArgument, "only sha256 digests can be verified")
            }
            return digest
        }
        do {
            return try await read(reference) { repository throws(SwarmError) in try await repository.resolve().digest }
        } catch {
            throw SwarmError(
                error.code,
                "the image policy needs its digest, but the tag could not be resolved: \(error). A loaded image has "
                    + "no digest: push it, or deploy a build FROM it")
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
