import SwarmCore
import Synchronization

/// Finds a client certificate's role, also on a node that cannot reach a quorum.
///
/// Such a node uses the roles that it knew last, so that an admin can still unlock a manager or force a new cluster.
final class CertificateLookup: Sendable {
    private static let timeout: Duration = .seconds(2)
    /// During an outage, a request waits this long for the quorum, and the requests of the next second do not wait.
    private static let timeoutInOutage: Duration = .milliseconds(100)
    private static let retryInterval: Duration = .seconds(1)

    private let cache: AccessTableCache
    /// Nil unless the last attempt failed.
    private let retryAt = Mutex<Instant?>(nil)

    init(_ cache: AccessTableCache) { self.cache = cache }

    func role(of name: String) async -> ClientCertificateRole { await table().role(ofCertificate: name) }

    private func table() async -> AccessTable {
        let retry = cache.leased == nil ? retryAt.withLock { $0 } : nil
        if let retry, cache.now() < retry { return cache.lastKnown }
        let table = try? await cache.current(within: retry == nil ? Self.timeout : Self.timeoutInOutage)
        let next = table == nil ? cache.now() + Self.retryInterval : nil
        if !Task.isCancelled { retryAt.withLock { $0 = next } }
        return table ?? cache.lastKnown
    }
}
