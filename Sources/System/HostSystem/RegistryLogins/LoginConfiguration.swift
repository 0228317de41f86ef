import FoundationEssentials
package import SwarmCore

/// The members of Docker's `config.json` that hold logins: `auths`, `credsStore` and `credHelpers`.
package struct LoginConfiguration: Sendable {
    private struct Content: Decodable {
        var auths: [String: StringFields?]?
        var credsStore: String?
        var credHelpers: [String: String]?
    }

    static let maximumBytes = 8 << 20
    private var content = Content()

    /// A missing file has no logins.
    package init(path: String) throws(SwarmError) {
        guard FileManager.default.fileExists(atPath: path) else {
            try self.init(parsing: [], name: path)
            return
        }
        let size = (try? FileManager.default.attributesOfItem(atPath: path)[.size]) as? UInt ?? 0
        guard size <= Self.maximumBytes else {
            throw SwarmError(.invalidArgument, "\(path) is larger than \(Self.maximumBytes) bytes")
        }
        guard let data = try? Data(contentsOf: URL(filePath: path)) else {
            throw SwarmError(.permissionDenied, "cannot read \(path): check that it is a file, and its permissions")
        }
        try self.init(parsing: Array(data), name: path)
    }

    package init(parsing bytes: [UInt8], name: String) throws(SwarmError) {
        let file = UserText(bytes, name: name)
        guard file.text.utf8.contains(where: { $0 > 0x20 }) else { return }
        // The decoder's error is left out, because it may quote a password.
        guard let parsed = try? JSONDecoder().decode(Content.self, from: Data(file.text.utf8)) else {
            var reason = "expected a JSON object in the format of Docker's config.json"
            do { _ = try JSONValue(parsing: file) } catch { reason = error.message }
            throw SwarmError(.invalidArgument, "\(name) is not valid: \(reason). Fix or remove it")
        }
        let logins: [StringFields] = (parsed.auths ?? [:]).values.compactMap(\.self)
        if logins.contains(where: { file.isDamaged($0["username"] + $0["password"]) }) {
            for (index, line) in file.lines.enumerated() { try file.check(line, line: index + 1) }
        }
        content = parsed
    }

    /// The name of the helper for a server. An empty entry in `credHelpers` exempts its server from `credsStore`.
    package func helper(for server: String) -> String? {
        let name = Self.entry(for: server, in: content.credHelpers ?? [:]) ?? content.credsStore ?? ""
        return name.isEmpty ? nil : name
    }

    /// The login in `auths`.
    package func storedLogin(for server: String) -> Login? {
        let logins = (content.auths ?? [:]).compactMapValues { $0.map(Self.login) }.filter { !$0.value.isEmpty }
        return Self.entry(for: server, in: logins)
    }

    /// The helper's login, or else the one in `auths`. A helper's failure goes to `warn`. Blocks while the helper runs.
    package func login(
        for server: String, environment: [String: String], timeout: Duration, warn: (SwarmError) -> Void
    ) -> Login? {
        if let name = helper(for: server) {
            do {
                let helper = try CredentialHelper(name, environment: environment, timeout: timeout)
                if let login = try helper.get(server) { return login }
            } catch {
                warn(error)
            }
        }
        return storedLogin(for: server)
    }

    /// Keys may be URLs, as old clients and some cloud tools write them. An exact match comes first.
    private static func entry<Value>(for server: String, in entries: [String: Value]) -> Value? {
        let host = Login.host(of: server)
        return entries[server] ?? entries.sorted { $0.key < $1.key }.first { Login.host(of: $0.key) == host }?.value
    }

    private static func login(_ fields: StringFields) -> Login {
        var login = Login(
            username: fields["username"], password: fields["password"], identityToken: fields["identitytoken"],
            registryToken: fields["registrytoken"])
        // `base64` wraps long lines, and people paste them.
        let pair = Data(base64Encoded: fields["auth"].filter { !$0.isWhitespace }) ?? Data()
        if let colon = pair.firstIndex(of: UInt8(ascii: ":")) {
            login.username = String(decoding: pair[..<colon], as: UTF8.self)
            login.password = String(decoding: pair[(colon + 1)...], as: UTF8.self)
        }
        return login
    }
}
