import HostSystem
import LibCrypto
package import SwarmCore
package import SwarmModel

/// The checks of an image policy that need a registry or a scanner. A failure refuses, unless the scanner only warns.
package struct ImageVerifier: Sendable {
    /// Brings an image to this node, with the caller's login, which no scanner gets.
    package typealias Fetch = @Sendable (_ image: String) async throws -> Void
    /// `isLocal` says whether the scanner that has refused reads this manager's images.
    package typealias Scan = (warnings: [String], violation: String?, isLocal: Bool)

    /// The longest wait for the registry in one step: resolving the tag, or finding one policy's signature.
    private static let registryTimeout: Duration = .seconds(30)
    package static let fetchTimeout: Duration = .seconds(300)
    /// The longest time that one verification can take, with both a swarm's and a stack's policy.
    package static let maximumDuration: Duration = registryTimeout * 3 + ImageScanner.maximumTimeout * 4 + fetchTimeout

    private let settings: RegistrySettings
    private let credentials: RegistryCredentials?
    private let user: (stack: String?, service: String?)
    private let fetch: Fetch

    /// `registryAuth` is an `X-Registry-Auth` header. `stack` and `service` are passed to scanners.
    package init(
        settings: RegistrySettings, registryAuth: String?, stack: String?, service: String?, fetch: @escaping Fetch
    ) throws(SwarmError) {
        (self.settings, credentials) = (settings, try RegistryCredentials(header: registryAuth))
        (user, self.fetch) = ((stack, service), fetch)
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
        let outcome: Scan = await scan(reference.canonical, digest: digest, under: enforcing)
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
            return await scan(reference.canonical, digest: digest, under: warning).warnings
        } catch { return ["image \(image) was not scanned: \(error.message)"] }
    }

    /// Stops at the first refusal. `image` is a canonical reference with the digest, or the ID of an unnamed build.
    package func scan(_ image: String, digest: String, under policies: [StoredImagePolicy]) async -> Scan {
        let reference: ImageReference? = ImageReference(image).flatMap { $0.digest == nil ? nil : $0 }
        let query: ScannerClient.Query = ScannerClient.Query(
            image: image, repository: reference?.repository ?? "", tag: reference?.tag, digest: digest,
            stack: user.stack, service: user.service)
        let name: String = reference.map { $0.familiarName + ($0.tag.map { ":" + $0 } ?? "") } ?? image
        var warnings: [String] = []
        for stored in policies {
            guard let scanner = stored.policy.scanner else { continue }
            var (problem, isLocal): (String, Bool) = ("", false)
            do {
                let verdict = try await ScannerClient(scanner: scanner, settings: settings)
                    .verdict(on: query, fetch: fetch)
                if let text = verdict.warning { warnings.append("the scanner warns of image \(name): \(text)") }
                if verdict.allowed { continue }
                let verb: String = scanner.onlyWarns ? "would reject" : "rejected"
                problem = "the scanner of \(stored.title) \(verb) it: \(verdict.reason ?? "no reason given")"
                isLocal = verdict.isLocal
            } catch {
                let verb: String = scanner.onlyWarns ? "wants" : "requires"
                problem = "\(stored.title) \(verb) a scanner's verdict, but the request failed: \(error)"
            }
            guard scanner.onlyWarns else { return (warnings, problem, isLocal) }
            warnings.append("image \(name) is admitted with a warning: \(problem)")
        }
        return (warnings, nil, false)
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
