import SwarmCore

/// Whom one of lego's variables is meant for. It is removed when that party is replaced.
enum VariableOwner {
    case authority, dnsProvider, lego

    init(of entry: String) {
        let name: String = entry.prefix { $0 != "=" }.uppercased()
        if name.hasPrefix("LEGO_EAB") {
            self = .authority
        } else {
            let isProxy: Bool = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].contains(name)
            self = isProxy || name.hasPrefix("LEGO_") || name.hasPrefix("SSL_CERT_") ? .lego : .dnsProvider
        }
    }
}

extension EdgeSettings {
    /// The external account binding (RFC 8555, section 7.3.4).
    package var binding: (id: String, key: [UInt8])? {
        guard wantsBinding, let id = variable("LEGO_EAB_KID"), let text = variable("LEGO_EAB_HMAC"),
            let key = Base64.decode(lenient: text), !key.isEmpty
        else { return nil }
        return (id, key)
    }

    var wantsBinding: Bool {
        environment.contains { VariableOwner(of: $0) == .authority }
            && !["0", "f", "false"].contains(variable("LEGO_EAB")?.lowercased() ?? "")
    }

    /// lego 4 needs an address.
    package func contact(for host: String) -> String {
        let domain: String = host.trimmingPrefix("*.").split(separator: ".").suffix(3).joined(separator: ".")
        return email.isEmpty ? "hostmaster@" + domain : email
    }

    package func warnings(after old: EdgeSettings?) -> [String] {
        var warnings: [String] = []
        if directory == Self.staging { warnings.append("browsers do not trust the staging server's certificates") }
        if server.hasSuffix(".api.letsencrypt.org"), !email.isEmpty, hasMadeUpEmail {
            warnings.append("Let's Encrypt refuses \(email) for a new account: give --email your own address")
        }
        let removed: [String] = (old?.variableNames ?? []).filter { !variableNames.contains($0) }
        if !removed.isEmpty {
            warnings.append(
                "removed the variables \(removed.joined(separator: ", ")). If they are still needed, give all "
                    + "variables again with --acme-env or --acme-env-file")
        }
        return warnings
    }

    /// Let's Encrypt refuses the three example domains, and any without a public top-level domain.
    private var hasMadeUpEmail: Bool {
        let domain: String = email.drop { $0 != "@" }.dropFirst().lowercased()
        let endings: [String] = [".example", ".internal", ".invalid", ".lan", ".local", ".localhost", ".test"]
        return ["example.com", "example.net", "example.org"].contains(domain) || !domain.contains(".")
            || endings.contains { domain.hasSuffix($0) }
    }

    private var variableNames: [String] { environment.map { String($0.prefix { $0 != "=" }) } }

    private func variable(_ name: String) -> String? {
        environment.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }
}
