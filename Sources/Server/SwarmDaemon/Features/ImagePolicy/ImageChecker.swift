import FoundationEssentials
import HostSystem
import RegistryClient
import SwarmCore
import SwarmModel

/// Verifies images with this daemon's registry settings, a limited number at a time.
final class ImageChecker: Sendable {
    private let context: NodeContext
    /// A verification has its own timeouts.
    private let pool = AsyncPool(
        PoolLimits("verifications of images on this manager", places: 144, share: 64, reserved: 16, hold: nil))

    init(_ context: NodeContext) { self.context = context }

    /// Returns the image with the digest that was verified.
    func verify(
        _ image: String, against requirements: ImageRequirements, registryAuth: String?, stack: String?,
        service: String?, for owner: PoolOwner
    ) async throws(SwarmError) -> String {
        let place: AsyncPool.Place
        do { place = try pool.take(for: owner) } catch {
            throw SwarmError(error.code, "cannot verify image \(image): \(error.message)")
        }
        defer { place.release() }
        let settings = try context.configuration.registries.settings(
            insecure: context.configuration.insecureRegistries, environment: ProcessInfo.processInfo.environment,
            logger: context.logger)
        return try await ImageVerifier(settings: settings, registryAuth: registryAuth)
            .verify(image, against: requirements, stack: stack, service: service)
    }
}
