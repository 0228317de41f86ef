import FoundationEssentials
import RegistryClient
import SwarmCore
import SwarmModel
import Synchronization

/// Verifies images with this daemon's registry settings, a limited number at a time.
final class ImageChecker: Sendable {
    private static let maximumConcurrentChecks = 64

    private let context: NodeContext
    private let running = Atomic(0)

    init(_ context: NodeContext) { self.context = context }

    /// Returns the image with the digest that was verified.
    func verify(
        _ image: String, against requirements: ImageRequirements, registryAuth: String?, stack: String?,
        service: String?
    ) async throws(SwarmError) -> String {
        defer { running.subtract(1, ordering: .relaxed) }
        guard running.add(1, ordering: .relaxed).newValue <= Self.maximumConcurrentChecks else {
            throw SwarmError(
                .resourceExhausted,
                "cannot verify image \(image): this manager is already verifying \(Self.maximumConcurrentChecks) "
                    + "images. Try again later")
        }
        let settings = try context.configuration.registries.settings(
            insecure: context.configuration.insecureRegistries, environment: ProcessInfo.processInfo.environment,
            logger: context.logger)
        return try await ImageVerifier(settings: settings, registryAuth: registryAuth)
            .verify(image, against: requirements, stack: stack, service: service)
    }
}
