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
    ) async throws(SwarmError) -> (image: String, warnings: [String]) {
        try await run(on: image, registryAuth: registryAuth, stack: stack, service: service, for: owner) {
            verifier throws(SwarmError) in try await verifier.verify(image, against: requirements)
        }
    }

    func run<Value>(
        on image: String, registryAuth: String?, stack: String?, service: String?, for owner: PoolOwner,
        _ body: (ImageVerifier) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let place: AsyncPool.Place
        do { place = try pool.take(for: owner) } catch {
            throw SwarmError(error.code, "cannot verify image \(image): \(error.message)")
        }
        defer { place.release() }
        let settings = try context.configuration.registries.settings(
            insecure: context.configuration.insecureRegistries, environment: ProcessInfo.processInfo.environment,
            logger: context.logger)
        let fetch: ImageVerifier.Fetch = { [context] name in
            try await Deadline.run(within: ImageVerifier.fetchTimeout, "the registry") { () async throws(SwarmError) in
                try await context.ports.runtime.ensureImage(name, registryAuth: registryAuth)
            }
        }
        return try await body(
            ImageVerifier(settings: settings, registryAuth: registryAuth, stack: stack, service: service, fetch: fetch))
    }
}
