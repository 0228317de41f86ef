import HostSystem
import SwarmCore
package import SwarmModel

/// Asks the scanners of image policies about the image of one service, container or build.
package struct ImageScan: Sendable {
    private static let fetchTimeout: Duration = .seconds(300)
    /// For one scanner.
    static let maximumDuration: Duration = ImageScanner.maximumTimeout * 2 + fetchTimeout

    package struct Outcome: Sendable {
        package var warnings: [String] = []
        /// Why the image is refused.
        package var violation: String?
        /// Whether the refusing scanner reads this manager's images.
        package var isLocal: Bool = false
    }

    private let settings: RegistrySettings
    private let stack: String?
    private let service: String?
    private let fetch: @Sendable (String) async throws -> Void

    /// `fetch` brings an image to this node, with the caller's login, which no scanner gets.
    package init(
        settings: RegistrySettings, stack: String?, service: String?,
        fetch: @escaping @Sendable (String) async throws -> Void
    ) {
        (self.settings, self.stack, self.service, self.fetch) = (settings, stack, service, fetch)
    }

    /// Stops at the first refusal. `image` is a canonical reference with the digest, or the ID of an unnamed build.
    package func run(on image: String, digest: String, under policies: [StoredImagePolicy]) async -> Outcome {
        let reference: ImageReference? = ImageReference(image).flatMap { $0.digest == nil ? nil : $0 }
        let query: ScannerClient.Query = ScannerClient.Query(
            image: image, repository: reference?.repository ?? "", tag: reference?.tag, digest: digest, stack: stack,
            service: service)
        let name: String = reference.map { $0.familiarName + ($0.tag.map { ":" + $0 } ?? "") } ?? image
        var outcome: Outcome = Outcome()
        for stored in policies {
            guard let scanner = stored.policy.scanner else { continue }
            let problem: String
            do {
                let verdict: ScannerClient.Verdict = try await verdict(of: scanner, on: query)
                if let text = verdict.warning { outcome.warnings.append("the scanner warns of image \(name): \(text)") }
                if verdict.allowed { continue }
                outcome.isLocal = verdict.isLocal == true && !scanner.onlyWarns
                let verb: String = scanner.onlyWarns ? "would reject" : "rejected"
                problem = "the scanner of \(stored.title) \(verb) it: \(verdict.reason ?? "no reason given")"
            } catch {
                let verb: String = scanner.onlyWarns ? "wants" : "requires"
                problem = "\(stored.title) \(verb) a scanner's verdict, but the request failed: \(error)"
            }
            guard scanner.onlyWarns else {
                outcome.violation = problem
                break
            }
            outcome.warnings.append("image \(name) is admitted with a warning: \(problem)")
        }
        return outcome
    }

    private func verdict(of scanner: ImageScanner, on query: ScannerClient.Query) async throws(SwarmError)
        -> ScannerClient.Verdict
    {
        let client: ScannerClient = ScannerClient(scanner: scanner, settings: settings)
        let first: ScannerClient.Verdict = try await client.verdict(on: query)
        guard !first.allowed, first.needsImage == true else { return first }
        do {
            try await Deadline.run(within: Self.fetchTimeout, "the registry") { () async throws(SwarmError) in
                do { try await fetch("\(query.repository)@\(query.digest)") } catch {
                    throw error as? SwarmError ?? SwarmError(.unknown, "\(error)")
                }
            }
        } catch {
            throw SwarmError(
                error.code, "this manager cannot fetch the image for it: \(error)")
        }
        return try await client.verdict(on: query)
    }
}
