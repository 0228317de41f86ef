package import SwarmCore
import SwarmModel

/// A certificate with its key, and what the daemon has read from it.
package struct KeyPair: Sendable, Codable, Equatable {
    package var fingerprint: String
    /// In PEM, like the key.
    package var chain: String
    package var key: String
    package var hosts: [String]
    package var issuer: String
    package var notBefore: Timestamp
    package var notAfter: Timestamp

    package init(
        fingerprint: String, chain: String, key: String, hosts: [String], issuer: String, notBefore: Timestamp,
        notAfter: Timestamp
    ) {
        (self.fingerprint, self.chain, self.key, self.hosts, self.issuer) = (fingerprint, chain, key, hosts, issuer)
        (self.notBefore, self.notAfter) = (notBefore, notAfter)
    }

    /// A third of its lifetime before it expires, but no more than `lead`.
    func renewalTime(lead: Duration) -> Timestamp { notAfter + (.zero - min((notAfter - notBefore) / 3, lead)) }

    private enum CodingKeys: String, CodingKey {
        case fingerprint = "Fingerprint", chain = "Chain", key = "Key", hosts = "Hosts", issuer = "Issuer"
        case notBefore = "NotBefore", notAfter = "NotAfter"
    }
}

/// The certificates of one host name or wildcard, and the history of its orders.
///
/// The history is in the store, so that neither a new leader nor a restart exceeds the CA's rate limits.
package struct EdgeCertificate: ResourcePayload, Equatable {
    package static let kind: String = "edge-certificate"
    package static let maximumCount: Int = 4000

    /// Let's Encrypt allows a host five failures in an hour, and five certificates in a week.
    private static let maximumRepeats: Int = 5
    private static let retryMinutes: [Int] = [1, 5, 20, 60, 120, 240, 480, 720, 1440]
    static let orderWindow: Duration = .hours(3)

    package let host: String
    package var ordered: KeyPair?
    /// The ACME directory that issued `ordered`. For an imported certificate only its beginning is known.
    package var directory: String = ""
    package var uploaded: KeyPair?
    /// The stacks of a limited caller that has uploaded it.
    package var uploaders: [String]?
    /// Whether it is renewed and served although no label names the host.
    package var isKept: Bool = false
    package private(set) var error: String?
    private var isRenewalRequested: Bool = false
    private var failures: Int = 0
    private var retryAt: Timestamp = .zero
    /// The settings' revision and directory at the last attempt.
    private var attemptedRevision: Int = 0
    private var attemptedDirectory: String = ""
    /// Until when that CA has said that it refuses.
    private var limitedUntil: Timestamp = .zero
    private var attempts: [Timestamp] = []
    private var successes: [Timestamp] = []

    package init(host: String) { self.host = host }

    package func validate() {}

    /// When the next order is due and allowed.
    package func nextOrder(_ settings: EdgeSettings) -> Timestamp {
        var times: [Timestamp] = [allowedAt(settings), renewalTime(settings)]
        if attemptedRevision == settings.revision { times.append(retryAt) }
        return times.max() ?? .zero
    }

    /// Nil once no order is needed, as after a return to the CA that has issued the certificate.
    func currentError(_ settings: EdgeSettings, at now: Timestamp) -> String? {
        renewalTime(settings) <= now ? error : nil
    }

    /// Whether the present CA has issued the certificate, and it is not due yet.
    func isCurrent(_ settings: EdgeSettings, at now: Timestamp) -> Bool {
        isSameCA(settings) && renewalTime(settings) > now
    }

    private func isSameCA(_ settings: EdgeSettings) -> Bool {
        ["", "https://\(settings.server)/", settings.directory].contains(directory)
    }

    private func renewalTime(_ settings: EdgeSettings) -> Timestamp {
        // Trying the staging server must not replace certificates that browsers trust.
        guard let ordered, !isRenewalRequested, isSameCA(settings) || settings.directory == EdgeSettings.staging else {
            return .zero
        }
        return ordered.renewalTime(lead: .hours(30 * 24))
    }

    /// Without the waits that a clock which was ahead has left: they end later than any wait can.
    func withoutDatesAhead(of now: Timestamp) -> EdgeCertificate {
        var (record, latest): (EdgeCertificate, Timestamp) = (self, now + .hours(1))
        (record.attempts, record.successes) = (attempts.filter { $0 <= latest }, successes.filter { $0 <= latest })
        if retryAt > latest + .hours(24) { record.retryAt = .zero }
        if limitedUntil > latest + .hours(7 * 24) { record.limitedUntil = .zero }
        return record
    }

    func recentOrders(at now: Timestamp) -> Int { attempts.count { $0 + Self.orderWindow > now } }

    /// Whether a host that is routed again would gain nothing from this record.
    func isObsolete(at now: Timestamp) -> Bool {
        recentOrders(at: now) == 0 && max(ordered?.notAfter ?? .zero, limitedUntil) <= now
    }

    /// Takes an imported certificate, unless the present one is better.
    package mutating func adopt(_ pair: KeyPair, from server: String) {
        func rank(_ pair: KeyPair, _ server: String) -> (Int, Timestamp) {
            (!server.isEmpty && EdgeSettings.staging.hasPrefix(server) ? 0 : 1, pair.notAfter)
        }
        guard ordered.map({ rank($0, directory) < rank(pair, server) }) ?? true else { return }
        (ordered, directory, error) = (pair, server, nil)
    }

    package mutating func requestRenewal(_ settings: EdgeSettings, at now: Timestamp) throws(SwarmError) {
        self = withoutDatesAhead(of: now)
        var allowed: Timestamp = allowedAt(settings)
        if attemptedDirectory == settings.directory, successes.count >= Self.maximumRepeats {
            allowed = max(allowed, successes[0] + .hours(7 * 24))
        }
        guard allowed <= now else {
            throw SwarmError(
                .conflict, "another order for \(host) would exceed the CA's rate limits. Try again after \(allowed)")
        }
        (isRenewalRequested, retryAt, error) = (true, .zero, nil)
    }

    /// Counts the order as failed, which it stays if the leader dies meanwhile.
    package mutating func beginOrder(_ settings: EdgeSettings, at now: Timestamp) {
        self = withoutDatesAhead(of: now)
        if attemptedDirectory != settings.directory { (attempts, successes, limitedUntil) = ([], [], .zero) }
        if attemptedRevision != settings.revision { failures = 0 }
        (attemptedRevision, attemptedDirectory) = (settings.revision, settings.directory)
        attempts = attempts.filter { $0 + Self.orderWindow > now } + [now]
        retryAt = now + .seconds(60 * Self.retryMinutes[min(failures, Self.retryMinutes.count - 1)])
        failures += 1
    }

    package mutating func finishOrder(_ result: Result<KeyPair, OrderFailure>, from server: String, at now: Timestamp) {
        switch result {
        case .success(let pair):
            (ordered, directory, error, failures, isRenewalRequested) = (pair, server, nil, 0, false)
            successes = successes.suffix(Self.maximumRepeats - 1) + [now]
            // To a clock that is ahead each new certificate has expired, and more orders would use up the CA's limit.
            retryAt = pair.notAfter <= now ? now + .hours(24) : .zero
        case .failure(let failure):
            error = failure.message
            switch failure.kind {
            case .refused: break
            case .rateLimited(let end): limitedUntil = min(end ?? now + .hours(1), now + .hours(7 * 24))
            case .notSent:
                (attempts, failures, retryAt) = (attempts.dropLast(), max(failures - 1, 0), now + .seconds(10))
            }
        }
    }

    private func allowedAt(_ settings: EdgeSettings) -> Timestamp {
        guard attemptedDirectory == settings.directory else { return .zero }
        return max(limitedUntil, attempts.dropLast(Self.maximumRepeats - 1).last.map { $0 + .hours(1) } ?? .zero)
    }

    private enum CodingKeys: String, CodingKey {
        case host = "Host", ordered = "Ordered", directory = "Directory", uploaded = "Uploaded", isKept = "Kept"
        case uploaders = "Uploaders", error = "Error", isRenewalRequested = "RenewalRequested", failures = "Failures"
        case retryAt = "RetryAt", attemptedRevision = "AttemptedRevision", attemptedDirectory = "AttemptedDirectory"
        case limitedUntil = "LimitedUntil", attempts = "Attempts", successes = "Successes"
    }
}

extension Duration {
    static func hours(_ count: Int) -> Duration { .seconds(3600 * count) }
}
