import HostSystem
import NIOSSL
import SwarmCore

/// TLS towards an engine: whom to trust, and the certificate to show.
package struct EngineSecurity: Sendable, Equatable {
    /// PEM file of authorities; nil trusts any server, as Docker's `--tls` without `--tlsverify` does.
    package var authority: String?
    /// PEM files of the client's certificate and key; nil shows none.
    package var certificate: String?
    package var key: String?
    /// Whether to verify the server with the system's CAs when there is no `authority`.
    package var usesSystemRoots = false

    package init(authority: String?, certificate: String?, key: String?) {
        (self.authority, self.certificate, self.key) = (authority, certificate, key)
    }

    /// - Throws: `.invalidArgument` with the file that cannot be used.
    func configuration() throws(SwarmError) -> TLSConfiguration {
        var configuration = TLSConfiguration.client(verifies: authority != nil || usesSystemRoots)
        do {
            if let authority { try configuration.trust(only: authority) }
            if let certificate, let key { try configuration.present(certificate: certificate, key: key) }
        } catch {
            let words = "could not load TLS file \(error.path): it must be a readable PEM file"
            throw SwarmError(.invalidArgument, words, cause: error.cause)
        }
        return configuration
    }
}
