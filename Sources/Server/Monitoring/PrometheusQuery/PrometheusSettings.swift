import FoundationEssentials
import HostSystem
import NIOSSL
package import SwarmCore

/// The Prometheus server that a manager queries. Only the daemon's settings name it, so no service can make a manager
/// call another address.
package struct PrometheusSettings: Sendable, Equatable {
    /// What a valid URL looks like, for errors. They do not repeat the URL, which may hold a password.
    package static let requirement: String =
        "an http:// or https:// URL without a login or a query, such as http://127.0.0.1:9090"

    /// The URL of instant queries; nil if there is no server.
    package private(set) var endpoint: String?
    package var headers: [String: String] = [:]
    package var caFile: String?
    /// For a whole exchange.
    package var timeout: Duration = .seconds(5)

    package init() {}

    /// Returns false for an invalid URL. An empty one means no server.
    package mutating func setServer(_ url: String) -> Bool {
        endpoint = nil
        guard var parts = URLComponents(string: url), ["http", "https"].contains(parts.scheme?.lowercased()),
            parts.host?.isEmpty == false, parts.user == nil, parts.query == nil, parts.fragment == nil,
            (1...65_535).contains(parts.port ?? 80)
        else { return url.isEmpty }
        while parts.percentEncodedPath.hasSuffix("/") { parts.percentEncodedPath.removeLast() }
        parts.percentEncodedPath += "/api/v1/query"
        endpoint = parts.string
        return endpoint != nil
    }

    /// Throws if the CA's file cannot be used.
    package func check() throws(SwarmError) { _ = try tls() }

    func tls() throws(SwarmError) -> TLSConfiguration {
        var tls: TLSConfiguration = .client()
        do { if let caFile { try tls.trust(only: caFile) } } catch {
            throw SwarmError(
                .invalidArgument, "cannot load the file of --prometheus-ca: it must be a readable PEM file")
        }
        return tls
    }
}
