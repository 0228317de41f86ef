import Admission
package import SwarmCore

/// Which certificate each host is served with, and which ones must be ordered and renewed.
package struct CertificateChoice: Sendable {
    package struct Host: Sendable {
        package var pair: KeyPair?
        package var isUploaded: Bool = false
        /// The name to order for this host: its own or a wildcard. Nil if it needs no order.
        package var order: String?
    }

    /// An uploaded certificate that nobody has replaced gets a successor from the CA this long before it expires.
    private static let uploadLead: Duration = .hours(7 * 24)

    package private(set) var hosts: [String: Host] = [:]

    /// `owners` has the stacks of each routed host. Those in `plain` are served only over HTTP.
    package init(
        owners: [String: [String?]], plain: Set<String> = [], certificates: [String: EdgeCertificate],
        settings: EdgeSettings?, at now: Timestamp
    ) {
        var uploads: [String: KeyPair] = [:]
        var wanted: Set<String> = Set(owners.keys).subtracting(plain)
        for record in certificates.values {
            if record.isKept { wanted.insert(record.host) }
            guard let pair = record.uploaded, Self.mayServe(record, owners) else { continue }
            for host in pair.hosts
            where uploads[host].map({ ($0.notAfter, $0.fingerprint) < (pair.notAfter, pair.fingerprint) }) ?? true {
                uploads[host] = pair
            }
        }
        for name in wanted.union(uploads.keys) {
            let patterns: [String] = HostName.patterns(matching: name)
            let own: [KeyPair] = patterns.compactMap { uploads[$0] }
            if let pair = own.first(where: { $0.renewalTime(lead: Self.uploadLead) > now }) {
                hosts[name] = Host(pair: pair, isUploaded: true)
                continue
            }
            var host: Host = Host()
            if let settings, !settings.directory.isEmpty, wanted.contains(name) {
                // While a wildcard's orders fail, a host gets a certificate of its own.
                let isCovered: Bool =
                    patterns.count > 1 && wanted.contains(patterns[1]) && !settings.dnsProvider.isEmpty
                    && certificates[patterns[1]].map {
                        $0.error == nil || $0.ordered?.renewalTime(lead: Self.uploadLead) ?? .zero > now
                    } != false
                host.order = isCovered ? patterns[1] : name
            }
            let ordered: [KeyPair] = ([host.order ?? name] + patterns).compactMap { certificates[$0]?.ordered }
            host.pair = (ordered + own).first { $0.notAfter > now } ?? (own + ordered).first
            host.isUploaded = host.pair.map(own.contains) == true
            hosts[name] = host
        }
    }

    /// Traefik chooses among these by their names alone, so an expired one must not cover a host that has a better one.
    package func served(at now: Timestamp) -> [String: KeyPair] {
        var pairs: [String: KeyPair] = [:]
        for case let pair? in hosts.values.lazy.map(\.pair)
        where pair.notAfter > now || pair.hosts.allSatisfy({ hosts[$0]?.pair?.notAfter ?? .zero <= now }) {
            pairs[pair.fingerprint] = pair
        }
        return pairs
    }

    /// A stack's certificate is not served once another stack has one of its hosts.
    package static func mayServe(_ record: EdgeCertificate, _ owners: [String: [String?]]) -> Bool {
        guard let uploaders = record.uploaders, let names = record.uploaded?.hosts else { return true }
        let covered: [String] =
            names.contains(where: HostName.isWildcard)
            ? owners.keys.filter { HostName.patterns(matching: $0).contains(where: names.contains) } : names
        return covered.flatMap { owners[$0] ?? [] }.allSatisfy { $0.map(uploaders.contains) == true }
    }
}
