import FoundationEssentials
import HostSystem
package import SwarmCore
import SwarmModel

/// A server that is tried before a registry when an image is pulled.
package struct RegistryMirror: Sendable, Equatable {
    /// The registry that is mirrored, as image names spell it: `docker.io`, `ghcr.io`.
    package let registry: String
    let scheme: String
    let address: RegistryAddress
    /// Empty, or a path without a trailing slash that comes before `/v2/`.
    let path: String

    /// With a trailing slash, as Docker shows it.
    package var url: String { "\(scheme)://\(address)\(path)/" }

    /// Parses `URL`, a mirror of Docker Hub, or `REGISTRY=URL`.
    package init(_ text: String) throws(SwarmError) {
        func invalid(_ reason: String) -> SwarmError {
            SwarmError(.invalidArgument, "invalid registry mirror \(ProxySettings.masked(text)): \(reason)")
        }
        guard !text.contains("@") else { throw invalid("put its credentials into the file of --registry-auth-file") }
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard let url = parts.last.flatMap({ URL(string: $0) }), let scheme = url.scheme?.lowercased(),
            ["http", "https"].contains(scheme), url.query() == nil, url.fragment() == nil, let host = url.host(),
            let address = RegistryAddress(host + (url.port.map { ":\($0)" } ?? ""))
        else { throw invalid("expected [REGISTRY=]https://HOST[:PORT][/PATH], or the same with http://") }
        let name = parts.count == 2 ? parts[0].lowercased() : ImageReference.defaultDomain
        guard let reference = ImageReference(name + "/a/b"), reference.path == "a/b" else {
            throw invalid("expected a registry such as ghcr.io before the =")
        }
        (registry, self.scheme, self.address) = (reference.domain, scheme, address)
        path = url.path().split(separator: "/").map { "/" + $0 }.joined()
    }
}
