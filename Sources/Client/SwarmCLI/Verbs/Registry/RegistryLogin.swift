import APITypes
import HostSystem
import SwarmCore
import Synchronization

/// The user's registry logins: Docker's `config.json` and the credential helpers that it names.
package enum RegistryLogin {
    /// A helper may prompt for a passphrase.
    private static let helperTimeout = Duration.seconds(120)
    /// Headers by server, so that a stack of many services runs a helper once.
    private static let headers = Mutex<[String: String?]>([:])

    /// Nil while the user's own logins apply.
    private static let given = Mutex<[StackUpload.Registry]?>(nil)

    /// From now on, no login is read from this machine.
    static func useOnly(_ login: StackUpload.Registry?) { given.withLock { $0 = login.map { [$0] } ?? [] } }

    /// The `X-Registry-Auth` header for an image's registry, or nil without a login.
    static func header(for image: String) -> String? {
        guard let server = ImageReferenceParts(image)?.server else { return nil }
        if let logins = given.withLock({ $0 }) {
            return logins.first { Login.host(of: $0.server) == Login.host(of: server) }
                .flatMap { Login(username: $0.username, password: $0.password).header(server: server) }
        }
        return headers.withLock { headers in
            if let known = headers[server] { return known }
            let header = header(server: server, environment: ProcessEnvironment.current) {
                Console.standard().complain("WARNING: failed to get the credentials for \(server): \($0)")
            }
            headers[server] = .some(header)
            return header
        }
    }

    /// A failure goes to `warn` and does not end the command, because a public image needs no login.
    package static func header(server: String, environment: [String: String], warn: (String) -> Void) -> String? {
        do {
            return try LoginConfiguration(path: LoginFile(environment: environment).path)
                .login(for: server, environment: environment, timeout: helperTimeout) { warn($0.description) }?
                .header(server: server)
        } catch {
            warn(error.description)
            return nil
        }
    }

    /// Looks a server up in the `auths` of a `config.json`.
    package static func header(server: String, configuration: [UInt8]) -> String? {
        try? LoginConfiguration(parsing: configuration, name: "config.json").storedLogin(for: server)?
            .header(server: server)
    }

    /// The helper that keeps the server's login, or nil if the file does.
    static func helper(for server: String, environment: [String: String]) throws(SwarmError) -> CredentialHelper? {
        guard let name = try LoginConfiguration(path: LoginFile(environment: environment).path).helper(for: server)
        else { return nil }
        return try CredentialHelper(name, environment: environment, timeout: helperTimeout)
    }
}
