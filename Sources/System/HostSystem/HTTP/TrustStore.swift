import FoundationEssentials
import NIOSSL
import SwarmCore

/// Certificates of private registries, in Docker's layout: `DIRECTORY/HOST[:PORT]/{*.crt,*.cert,*.key}`.
///
/// `*.crt` are authorities to trust beside the system's; `X.cert` with `X.key` prove who this client is.
package struct TrustStore: Sendable {
    package static let defaultDirectories = ["/etc/swarmd/certs.d", "/etc/docker/certs.d"]
    let directories: [String]

    package init(directories: [String] = Self.defaultDirectories) { self.directories = directories }

    /// The CA files and client certificates of all servers.
    package var files: [(path: String, key: String?)] {
        func paths(in directory: String) -> [String] { SystemFile.names(in: directory).map { directory + "/" + $0 } }
        var known: Set<Substring?> = []
        return directories.flatMap(paths).flatMap { folder -> [String] in
            let files: [String] = paths(in: folder)
            return !files.isEmpty && known.insert(folder.split(separator: "/").last).inserted ? files : []
        }.compactMap { $0.hasSuffix(".crt") ? ($0, nil) : $0.hasSuffix(".cert") ? ($0, $0.dropLast(5) + ".key") : nil }
    }

    /// The TLS settings for one registry. Files are read anew, so that a new certificate needs no restart.
    ///
    /// `verifies` is false for a registry that the operator called insecure.
    /// A server without files of its own gets those of the `registry` that named it.
    func configuration(
        for address: RegistryAddress, namedBy registry: RegistryAddress? = nil, verifies: Bool
    ) throws(SwarmError) -> TLSConfiguration {
        var configuration = TLSConfiguration.client(verifies: verifies)
        let folders = [address, registry].compactMap(\.self).flatMap { host in directories.map { "\($0)/\(host)" } }
        for folder in folders {
            let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
            for name in names.sorted() { try Self.add(folder + "/" + name, to: &configuration) }
            // The first directory that knows the registry decides.
            if !names.isEmpty { break }
        }
        return configuration
    }

    private static func add(_ path: String, to configuration: inout TLSConfiguration) throws(SwarmError) {
        let key: String = path.dropLast(5) + ".key"
        do {
            if path.hasSuffix(".crt") { try configuration.trust(also: path) }
            if path.hasSuffix(".cert") { try configuration.present(certificate: path, key: key) }
        } catch {
            guard error.path == path || FileManager.default.fileExists(atPath: key) else {
                throw SwarmError(.invalidArgument, "missing key \(key) for client certificate \(path)")
            }
            let kind: String = error.path == path ? "certificate" : "private key"
            throw SwarmError(.invalidArgument, "\(error.path) is not a PEM \(kind)", cause: error.cause)
        }
    }
}
