package import BuildPlanning
package import ImageBuilding
package import SwarmCore

/// The parameters of a request to Docker's classic API.
package typealias ClassicQuery = [(name: String, value: String)]

/// The node's builder, as one caller may use it. Each method has the rights and the audit record of its classic route.
package protocol BuildBackend: Sendable {
    /// As in an image's platform.
    var architecture: String { get }
    func now() -> Timestamp
    /// `POST /build`. An error of `order` is recorded as a failed build.
    func build(
        _ order: Result<BuildOrder, SwarmError>, report: @escaping @Sendable (BuildProgress) async throws -> Void
    ) async throws -> BuiltImage
    /// Throws and records what `POST /build` answers a caller who lacks its right.
    func refuseBuild() async throws
    /// `POST /build/prune`. Returns the caches that are gone.
    func prune(_ query: ClassicQuery) async throws -> [BuildCache]
    /// The caches of `GET /system/df`.
    func caches() async -> [BuildCache]
}

/// One build that a BuildKit client asks for.
package struct BuildOrder: Sendable {
    package var query: ClassicQuery
    package var inputs: SessionInputs
}
