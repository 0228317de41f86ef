import FoundationEssentials
import Glibc
package import SwarmCore

/// Where a plugin listens.
package struct PluginAddress: Sendable, Hashable {
    /// The paths of PEM files, as a plugin's `.json` file names them.
    package struct TLS: Sendable, Hashable, Decodable {
        package var authority: String?
        package var certificate: String?
        package var key: String?
        package var skipsVerification: Bool?

        private enum CodingKeys: String, CodingKey {
            case authority = "CAFile"
            case certificate = "CertFile"
            case key = "KeyFile"
            case skipsVerification = "InsecureSkipVerify"
        }
    }

    package enum Endpoint: Sendable, Hashable {
        case socket(String)
        /// A URL without a path.
        case url(String)
    }

    package var endpoint: Endpoint
    package var tls: TLS?
}

/// Finds plugins where Docker looks for them: a socket first, then a `.spec` or `.json` file.
package struct PluginDirectories: Sendable {
    private let sockets: String
    private let specifications: [String]

    private static let fileBytesMax = 65_536

    package init(
        sockets: String = "/run/docker/plugins",
        specifications: [String] = ["/etc/docker/plugins", "/usr/lib/docker/plugins"]
    ) {
        (self.sockets, self.specifications) = (sockets, specifications)
    }

    /// The names of all plugins, whatever they implement.
    package func names() -> [String] {
        let entries = ([sockets] + specifications).flatMap {
            (try? FileManager.default.contentsOfDirectory(atPath: $0)) ?? []
        }
        let names = entries.map { entry in
            String(entry.dropLast([".sock", ".spec", ".json"].contains(where: entry.hasSuffix) ? 5 : 0))
        }
        return Set(names).filter { file(of: $0) != nil }.sorted()
    }

    /// Returns nil if there is no such plugin, and fails if its file is invalid.
    package func address(of name: String) throws(SwarmError) -> PluginAddress? {
        guard let path = file(of: name) else { return nil }
        if path.hasSuffix(".sock") { return PluginAddress(endpoint: .socket(path)) }
        guard let bytes = FileManager.default.contents(atPath: path), let address = Self.parse(bytes, path: path) else {
            throw SwarmError(
                .failedPrecondition,
                "failed to read the address of plugin \(name) from \(path): it must be a unix://, tcp://, http:// or "
                    + "https:// URL" + (path.hasSuffix(".json") ? " in the field Addr" : ""))
        }
        return address
    }

    private func file(of name: String) -> String? {
        guard !name.isEmpty, !name.hasPrefix("."), !name.contains("/"), !name.contains("\0") else { return nil }
        func candidates(_ directory: String, _ suffix: String) -> [String] {
            ["\(directory)/\(name).\(suffix)", "\(directory)/\(name)/\(name).\(suffix)"]
        }
        let files = specifications.flatMap { candidates($0, "spec") + candidates($0, "json") }
        return candidates(sockets, "sock").first { Self.isFile($0, of: S_IFSOCK) }
            ?? files.first { Self.isFile($0, of: S_IFREG) }
    }

    private static func isFile(_ path: String, of kind: mode_t) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && status.st_mode & S_IFMT == kind && status.st_size <= fileBytesMax
    }

    private struct Specification: Decodable {
        var address: String
        var tls: PluginAddress.TLS?

        private enum CodingKeys: String, CodingKey {
            case address = "Addr"
            case tls = "TLSConfig"
        }
    }

    private static func parse(_ bytes: Data, path: String) -> PluginAddress? {
        let text = UserText(Array(bytes), name: path).text
        let specification =
            path.hasSuffix(".json")
            ? try? JSONDecoder().decode(Specification.self, from: Data(text.utf8))
            : Specification(address: String(text.split(whereSeparator: \.isWhitespace).first ?? ""))
        guard let specification else { return nil }
        let parts: URLParts = URLParts(specification.address)
        guard let host = (parts.authority + parts.target).split(separator: "/").first else { return nil }
        switch parts.scheme {
        case "unix" where parts.authority.isEmpty: return PluginAddress(endpoint: .socket(String(parts.target)))
        case "tcp", "http": return PluginAddress(endpoint: .url("http://\(host)"))
        case "https": return PluginAddress(endpoint: .url("https://\(host)"), tls: specification.tls)
        default: return nil
        }
    }
}
