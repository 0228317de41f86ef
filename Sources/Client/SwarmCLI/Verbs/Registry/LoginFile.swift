import FoundationEssentials
import HostSystem
import SwarmClient
package import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// Docker's `config.json`, as far as logins go; everything else in it stays as it is.
package struct LoginFile: Sendable {
    package let path: String

    package init(environment: [String: String]) {
        let folder = environment["DOCKER_CONFIG"] ?? (environment["HOME"] ?? "/root") + "/.docker"
        path = folder + "/config.json"
    }

    /// Under what name a registry's login is kept; Docker Hub's under its old address.
    package static func server(_ argument: String?) -> String {
        guard let argument, !argument.isEmpty, argument != "docker.io", argument != "index.docker.io" else {
            return ImageReferenceParts.defaultServer
        }
        guard let scheme = argument.firstRange(of: "://"), argument != ImageReferenceParts.defaultServer else {
            return argument
        }
        return String(argument[scheme.upperBound...].prefix { $0 != "/" })
    }

    package func add(
        _ server: String, username: String, password: String, identityToken: String
    ) throws(SwarmError) {
        // A token stands for the password, which then is written nowhere.
        let pair = identityToken.isEmpty ? "\(username):\(password)" : "\(username):"
        var login = [JSONMember("auth", .string(Data(pair.utf8).base64EncodedString()))]
        if !identityToken.isEmpty { login.append(JSONMember("identitytoken", .string(identityToken))) }
        try set(server, to: login)
    }

    /// Lists a server whose login a credential helper keeps, as Docker's client does.
    func addWithoutCredentials(_ server: String) throws(SwarmError) { try set(server, to: []) }

    private func set(_ server: String, to login: [JSONMember]) throws(SwarmError) {
        try change { logins in
            logins.removeAll { $0.key == server }
            logins.append(JSONMember(server, .object(login)))
        }
    }

    /// Removes the login under every spelling of the server's name.
    /// - Returns: false when there was no such login.
    package func remove(_ server: String) throws(SwarmError) -> Bool {
        func matches(_ member: JSONMember) -> Bool { Login.host(of: member.key) == Login.host(of: server) }
        guard try read()["auths"]?.members.contains(where: matches) == true else { return false }
        try change { $0.removeAll(where: matches) }
        return true
    }

    /// An empty file is an empty object, as for Docker's client.
    static func document(at path: String) throws(SwarmError) -> JSONValue {
        let file: UserText = try TextFile.text(path)
        return file.text.utf8.allSatisfy { $0 <= 0x20 } ? .object([]) : try JSONValue(parsing: file)
    }

    private func read() throws(SwarmError) -> JSONValue {
        guard FileManager.default.fileExists(atPath: path) else { return .object([]) }
        do throws(SwarmError) {
            return try Self.document(at: path)
        } catch {
            throw SwarmError(.invalidArgument, "\(path) cannot be read: \(error.message): fix or remove it")
        }
    }

    private func change(_ body: (inout [JSONMember]) -> Void) throws(SwarmError) {
        var members = try read().members
        var logins = members.first { $0.key == "auths" }?.value.members ?? []
        body(&logins)
        members.removeAll { $0.key == "auths" }
        members.insert(JSONMember("auths", .object(logins)), at: 0)
        try write(JSONValue.object(members).indented + "\n")
    }

    /// In one step and for the user alone: it has passwords.
    private func write(_ text: String) throws(SwarmError) {
        let folder = String(path.dropLast("/config.json".count))
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        } catch {
            throw SwarmError(.permissionDenied, "failed to create the directory \(folder)", cause: "\(error)")
        }
        try PrivateFile.write(Array(text.utf8), to: path)
    }
}
