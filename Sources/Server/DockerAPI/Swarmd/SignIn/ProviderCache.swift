import SwarmCore

/// One manager's copies of the providers' metadata. It limits how often clients can cause a fetch.
actor ProviderCache {
    private static let fetchInterval: Duration = .seconds(10)
    /// How long a key that the provider has withdrawn is still accepted.
    private static let freshFor: Duration = .seconds(5 * 60)
    /// The same, while the provider cannot be reached.
    private static let usableFor: Duration = .seconds(3600)

    private let transport: any ProviderTransport
    private let clock: @Sendable () -> Instant
    /// Both by issuer. Requests share a fetch while it runs, and its result until the next one is allowed.
    private var copies: [String: (time: Instant, metadata: ProviderMetadata)] = [:]
    private var fetches: [String: (time: Instant, task: Task<ProviderMetadata, any Error>)] = [:]

    init(_ transport: any ProviderTransport, clock: @escaping @Sendable () -> Instant) {
        (self.transport, self.clock) = (transport, clock)
    }

    /// Fetches again if the copy is old, or lacks the token's key.
    func metadata(of issuer: String, toVerify token: IdentityToken? = nil) async throws -> ProviderMetadata {
        let now: Instant = clock()
        copies = copies.filter { now - $0.value.time < Self.usableFor }
        fetches = fetches.filter { now - $0.value.time < Self.fetchInterval }
        if let copy = copies[issuer], now - copy.time < Self.freshFor, token?.isSigned(by: copy.metadata.keys) ?? true {
            return copy.metadata
        }
        let fetch =
            fetches[issuer] ?? (time: now, task: Task { try await ProviderMetadata(fetching: issuer, with: transport) })
        fetches[issuer] = fetch
        do {
            let metadata: ProviderMetadata = try await fetch.task.value
            if copies[issuer]?.time ?? fetch.time <= fetch.time { copies[issuer] = (fetch.time, metadata) }
            return metadata
        } catch {
            guard let copy = copies[issuer] else { throw error }
            return copy.metadata
        }
    }
}
