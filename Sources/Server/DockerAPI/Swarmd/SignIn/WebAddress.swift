import APITypes
import FoundationEssentials
import SwarmCore

/// The URLs and forms of OAuth.
package enum WebAddress {
    private static let bytesMax = 2048

    /// Whether the URL uses TLS or stays on this machine, and is safe to print.
    package static func isProtected(_ text: String) -> Bool {
        guard text.utf8.count <= bytesMax, text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }),
            let url = URL(string: text), let host = url.host(), !host.isEmpty, url.user() == nil
        else { return false }
        let isLoopback: Bool = host == "localhost" || host == "::1" || IPv4Address(host)?.octets.0 == 127
        return text.hasPrefix("https://") || (text.hasPrefix("http://") && isLoopback)
    }

    static func form(_ fields: [String: String]) -> String {
        fields.map { $0.key + "=" + $0.value.urlEncoded() }.sorted().joined(separator: "&")
    }
}
