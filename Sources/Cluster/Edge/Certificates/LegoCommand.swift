import Admission
import SwarmCore

/// The arguments, variables and files with which a version of lego orders one certificate.
package struct LegoCommand: Sendable {
    package enum Version: Sendable {
        case four, five

        /// Reads the output of `lego --version`. Debian's lego 4.9 calls itself `dev`.
        package init(reported text: String) {
            let word: Substring = text.split(separator: " ").dropFirst(2).first ?? ""
            self = Int(word.trimmingPrefix("v").prefix(while: \.isNumber)) ?? 4 < 5 ? .four : .five
        }
    }

    /// Below the directory, with `.crt` and `.key`.
    package static let result: String = "certificates/new"

    package private(set) var arguments: [String]
    package private(set) var environment: [String]
    /// The contents by path.
    package private(set) var files: [String: String] = [:]

    /// `account` is the account's URL. Without it, lego 4 registers the key, and lego 5 only looks it up.
    package init(_ version: Version, host: String, _ settings: EdgeSettings, account: String?, in directory: String) {
        let email: String = settings.contact(for: host)
        arguments = [
            "--accept-tos", "--path=" + directory, "--server=" + settings.directory, "--email=" + email,
            "--domains=" + host, "--key-type=EC256", "--http-timeout=30",
        ]
        // A DNS provider's script would inherit the binding.
        environment = settings.environment.filter { account == nil || VariableOwner(of: $0) != .authority }
        // Only then does lego say that it sleeps, and for how long.
        environment.append("LEGO_DEBUG_ACME_HTTP_CLIENT=true")
        // If the CA requires a binding, lego demands the flag even for a registered account.
        if account != nil || settings.binding != nil { arguments.append("--eab") }
        if !settings.caCertificates.isEmpty {
            files[directory + "/roots.pem"] = settings.caCertificates
            environment.append("LEGO_CA_CERTIFICATES=\(directory)/roots.pem")
        }
        addChallenge(version, host: host, settings, in: directory)
        let folder: String = "\(directory)/accounts/\(settings.server.replacing(":", with: "_"))/\(email)"
        var record: JSONValue = ["email": .string(email)]
        switch version {
        case .four:
            arguments += ["--filename=new", "run"]
            files["\(folder)/keys/\(email).key"] = settings.accountKey
            guard let account else { return }
            record["registration"] = ["body": ["status": "valid"], "uri": .string(account)]
        case .five:
            arguments = ["run"] + arguments + ["--cert.name=new"]
            environment += ["LEGO_LOG_FORMAT=json", "LEGO_LOG_LEVEL=debug", "LEGO_ACCOUNT_ID=" + email]
            // Without the record, lego 5 would replace the key, and the nodes' answers to challenges would be wrong.
            files["\(folder)/\(email).key"] = settings.accountKey
            record["id"] = .string(email)
            record["keyType"] = "EC256"
            record["server"] = .string(settings.directory)
            if let account { record["registration"] = ["status": "valid", "accountURL": .string(account)] }
        }
        files[folder + "/account.json"] = record.compact
    }

    private mutating func addChallenge(_ version: Version, host: String, _ settings: EdgeSettings, in directory: String)
    {
        guard HostName.isWildcard(host) || settings.challenge == "dns" else {
            // Nobody reads the file that it writes there: the nodes compute the answer.
            arguments += ["--http", "--http.webroot=" + directory]
            return
        }
        arguments += ["--dns=" + settings.dnsProvider] + settings.dnsResolvers.map { "--dns.resolvers=" + $0 }
        guard settings.skipsDNSCheck else { return }
        arguments +=
            version == .four
            ? ["--dns.disable-cp"] : ["--dns.propagation.disable-ans", "--dns.propagation.disable-rns"]
    }
}
