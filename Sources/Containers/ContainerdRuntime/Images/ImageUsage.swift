import RegistryClient
import SwarmCore

/// Records when images were last used, and keeps the collector from removing an image that is about to be used.
actor ImageUsage {
    private let start = ContinuousClock.now
    private var lastUse: [String: ContinuousClock.Instant] = [:]
    private var removals: [String: Task<Result<Void, SwarmError>, Never>] = [:]
    /// The last `X-Registry-Auth` for each repository, with which the collector checks private images. Never stored.
    private var credentials: [String: String] = [:]
    private static let maximumCredentials = 1024

    /// Returns false, once the removal has ended, if the collector was removing the image.
    @discardableResult func use(_ id: String) async -> Bool {
        guard let removal = removals[id] else {
            lastUse[id] = .now
            return true
        }
        _ = await removal.value
        return false
    }

    /// An image that this process has not used counts from the start of the process.
    func unusedFor(_ id: String, at time: ContinuousClock.Instant = .now) -> Duration { time - (lastUse[id] ?? start) }

    func wasUsed(_ id: String, after time: ContinuousClock.Instant) -> Bool { lastUse[id] ?? start > time }

    /// Runs `body` and returns true, unless the image was used after `time`.
    func remove(
        _ id: String, unusedSince time: ContinuousClock.Instant,
        _ body: @escaping @Sendable () async throws(SwarmError) -> Void
    ) async throws(SwarmError) -> Bool {
        guard lastUse[id] ?? start <= time, removals[id] == nil else { return false }
        let removal = Task { () -> Result<Void, SwarmError> in
            defer { (removals[id], lastUse[id]) = (nil, nil) }
            do throws(SwarmError) { return .success(try await body()) } catch { return .failure(error) }
        }
        removals[id] = removal
        try await removal.value.get()
        return true
    }

    /// Discards the records of images that no longer exist and were last used before `time`.
    func discard(except ids: Set<String>, before time: ContinuousClock.Instant) {
        lastUse = lastUse.filter { ids.contains($0.key) || $0.value >= time }
    }

    func remember(_ registryAuth: String, for repository: String) {
        // Docker's client sends an empty login when it has none.
        guard (try? RegistryCredentials(header: registryAuth)) != nil else { return }
        if credentials[repository] == nil, credentials.count >= Self.maximumCredentials { _ = credentials.popFirst() }
        credentials[repository] = registryAuth
    }

    func registryAuth(for repository: String) -> String? { credentials[repository] }
}
