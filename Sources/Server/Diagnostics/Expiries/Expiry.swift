package import SwarmCore

/// Something that stops working on a known date. It decides when that is worth a warning.
package struct Expiry: Sendable {
    package enum Kind: String, Sendable, CaseIterable {
        case swarmRoot = "swarm-root", nodeCertificate = "node-certificate"
        case identityRoot = "identity-root", taskIdentity = "task-identity"
        case serverCertificate = "server-certificate", dashboardCertificate = "dashboard-certificate"
        case clientCA = "client-ca", clientCertificate = "client-certificate", token
        case edgeCertificate = "edge-certificate", acmeCA = "acme-ca", peerRoot = "peer-root", backupCA = "backup-ca"
        case registryFile = "registry-file", connectionFile = "connection-file"
    }

    package enum State: String, Sendable, Codable, Comparable, CaseIterable {
        case ok
        /// It ends within weeks, but there is no sign that its renewal is late. It causes no alert.
        case near
        case due
        case urgent

        private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
        package static func < (left: State, right: State) -> Bool { left.rank < right.rank }
    }

    /// The dates of one certificate.
    package struct Term: Sendable {
        package let holder: String
        package let start: Timestamp
        package let end: Timestamp

        package init(_ holder: String = "", from start: Timestamp, to end: Timestamp) {
            (self.holder, self.start, self.end) = (holder, start, end)
        }
    }

    /// What lives no longer than this is meant to end soon.
    private static let shortLife: Duration = days(2)
    /// How long a client's credential stays in the list after its end.
    private static let memory: Duration = days(7)

    package let kind: Kind
    /// With the kind, it identifies the entry. Metrics show it, so it is not confidential.
    package var name: String
    /// What admins see in place of `name`.
    package var privateName: String?
    /// What a sentence calls it.
    package var subject: String
    package let term: Term
    /// The way to renew it, before and after its end.
    package var remedy: String
    /// Whether swarmd renews it. Then only a late renewal is reported.
    package var isAutomatic: Bool
    /// Why it has not been renewed.
    package var cause: String?
    /// Whether `cause` is a fault already, however far off the end is.
    package var isFailing: Bool = false
    package var highestState: State

    package init(_ kind: Kind, _ name: String, _ subject: String, _ term: Term, remedy: String? = nil) {
        (self.kind, self.name, self.subject, self.term) = (kind, name, subject, term)
        self.remedy = remedy ?? kind.remedy(for: name)
        isAutomatic = [.nodeCertificate, .taskIdentity, .dashboardCertificate].contains(kind)
        // Nothing tells whether these are still needed.
        highestState = kind.belongsToClient || kind == .registryFile ? .due : .urgent
    }

    /// A chain ends with the first of its certificates. Nil if it is empty.
    package static func chain(_ kind: Kind, _ name: String, _ subject: String, _ terms: [Term]) -> Expiry? {
        guard let first = terms.min(by: { $0.end < $1.end }) else { return nil }
        let isLeaf: Bool = first.end == terms[0].end
        return Expiry(kind, name, isLeaf ? subject : "the CA \(first.holder) in the chain of \(subject)", first)
    }

    /// A set of trusted CAs ends with the last of them. The next to end before that may have been replaced, so it
    /// causes no alert.
    package static func bundle(
        _ kind: Kind, _ name: String, _ subject: String, _ terms: [Term], at now: Timestamp
    ) -> [Expiry] {
        let latest: [Term] = Dictionary(terms.map { ($0.holder, $0) }) { $0.end < $1.end ? $1 : $0 }.values
            .sorted { ($0.end, $0.holder) < ($1.end, $1.holder) }
        guard let last = latest.last else { return [] }
        let whole = Expiry(kind, name, subject, last)
        guard let next = latest.first(where: { $0.end > now && $0.end < last.end }) else { return [whole] }
        var part = Expiry(kind, name, "the CA \(next.holder), a part of \(subject),", next)
        (part.name, part.highestState) = ("\(name): \(next.holder)", .near)
        return [whole, part]
    }

    /// Nil if it does not belong in the list.
    package func state(at now: Timestamp) -> State? {
        let (life, left): (Duration, Duration) = (term.end - term.start, term.end - now)
        if kind.belongsToClient {
            guard life > Self.shortLife, left > .zero - Self.memory else { return nil }
            if left <= .zero { return .near }
        }
        if isFailing { return highestState }
        // A node renews by 80% of the life. Other programs do so by two thirds, or 30 days before the end.
        let lead: Duration = Self.days(kind == .swarmRoot || kind == .identityRoot ? 90 : 28)
        let window: Duration = kind == .nodeCertificate ? life * 18 / 100 : min(lead, life / 4)
        if left <= max(window, .zero) { return min(left <= max(window / 4, .zero) ? .urgent : .due, highestState) }
        return !isAutomatic && life > Self.shortLife && left <= lead ? .near : .ok
    }

    func message(at now: Timestamp) -> String {
        let seconds: Int64 = term.end.seconds - now.seconds
        let date: String = Timestamp(seconds: Double(term.end.seconds)).map { "\($0.description.prefix(19))Z" } ?? ""
        let text: String =
            term.end > now
            ? "\(subject) expires on \(date), in \(Self.words(seconds))" : "\(subject) expired on \(date)"
        if isAutomatic, state(at: now) == .ok { return "\(text), and renews itself before then" }
        guard let cause, state(at: now) ?? .ok >= .due else { return text }
        return "\(text), and cannot be renewed: \(cause)"
    }

    private static func words(_ seconds: Int64) -> String {
        if seconds >= 2 * 86_400 { return "\((seconds + 43_200) / 86_400) days" }
        return seconds >= 7200 ? "\(seconds / 3600) hours" : seconds >= 120 ? "\(seconds / 60) minutes" : "a moment"
    }

    private static func days(_ count: Int) -> Duration { .seconds(count * 86_400) }
}

extension Expiry.Kind {
    /// Its end stops one client, and may be intended.
    var belongsToClient: Bool { self == .token || self == .clientCertificate }

    /// None of them restarts a task.
    func remedy(for name: String) -> String {
        switch self {
        case .swarmRoot:
            "run `swarmctl swarm ca --rotate`, which also works after the end. For your own root add --ca-cert and "
                + "--ca-key, which may be a longer certificate for the same key"
        case .nodeCertificate:
            "let the node reach a manager that has a quorum, and check its clock and any external CA. It then gets a "
                + "new certificate, also after the end"
        case .identityRoot: "run `swarmctl identity rotate` twice, and give verifiers outside the swarm the new keys"
        case .taskIdentity: "let this node reach a manager that has a quorum, and check `swarmctl identity ls` there"
        case .serverCertificate: "replace the certificate and its key. swarmd reads them without a restart"
        case .dashboardCertificate: "let swarmd write dashboard.pem in its data directory, or set --dashboard-tlscert"
        case .clientCA:
            "add a new CA to the file, give the clients certificates of it, and remove the old one. swarmd reads the "
                + "file without a restart"
        case .clientCertificate: "give the client a new certificate with the same common name, if it still needs access"
        case .token:
            "if it is still needed, give its user a new one from `swarmctl token create`. Then run `swarmctl token rm "
                + "\(name)`"
        case .edgeCertificate: "run `swarmctl edge certificate add` with a new certificate and its key"
        case .acmeCA: "run `swarmctl edge enable --acme-cacert FILE` with the server's new roots"
        case .peerRoot: "run `swarmctl swarm ca --rotate` in the peer's swarm. The link follows by itself"
        case .backupCA: "run `swarmctl volume target add --replace` with the target's settings and a new --cacert"
        case .registryFile: "replace the file, or delete it if it is unused. swarmd reads it without a restart"
        case .connectionFile: "replace the file, and its key if it has one. The next connection uses them"
        }
    }
}
