import Dispatch
import HostSystem
package import Logging
import SwarmCore

/// The node's own registry logins: a file in the format of Docker's `config.json`, and the helpers that it names.
///
/// Nothing is cached, so a changed file needs no restart and a helper can always return a fresh token.
package struct NodeLogins: Sendable {
    private static let helperTimeout = Duration.seconds(30)

    private let path: String
    private let environment: [String: String]
    private let logger: Logger

    /// Helpers run with `environment`.
    package init(path: String, environment: [String: String], logger: Logger) {
        (self.path, self.environment, self.logger) = (path, environment, logger)
    }

    /// Returns nil if the node has no login for `host[:port]`. Failures are logged.
    func credentials(for registry: String) async -> RegistryCredentials? {
        let server = Login.host(of: registry) == "docker.io" ? Login.dockerHub : registry
        let login: Login? = await withCheckedContinuation { continuation in
            DispatchQueue(label: "swarmd.credentials").async { continuation.resume(returning: read(server)) }
        }
        guard let login else { return nil }
        var credentials = RegistryCredentials(username: login.username, password: login.password)
        (credentials.identityToken, credentials.registryToken) = (login.identityToken, login.registryToken)
        return credentials
    }

    private func read(_ server: String) -> Login? {
        func warn(_ error: SwarmError) {
            logger.warning(
                "failed to get this node's registry credentials",
                metadata: ["registry": "\(server)", "error": "\(error)"])
        }
        do {
            return try LoginConfiguration(path: path)
                .login(for: server, environment: environment, timeout: Self.helperTimeout, warn: warn)
        } catch {
            warn(error)
            return nil
        }
    }
}
