package import SwarmCore

/// A build context, or a source of `ADD`, in a git repository: `URL[#REF[:FOLDER]]`.
package struct GitSource: Sendable, Equatable, Encodable {
    package let url: String
    package let reference: String
    package let folder: String

    /// Whether a context is meant as an address, and not as a folder.
    package static func isRemote(_ context: String) -> Bool { context.contains("://") || context.hasPrefix("git@") }

    package init(_ context: String) throws(SwarmError) {
        let address = context.prefix { $0 != "#" }
        let fragment = context[address.endIndex...].dropFirst()
        let name = fragment.prefix { $0 != ":" }
        url = address.hasPrefix("github.com/") ? "https://\(address)" : String(address)
        (reference, folder) = (name.isEmpty ? "HEAD" : String(name), String(fragment[name.endIndex...].dropFirst()))
        guard ["https", "http", "git"].contains(URLParts(url).scheme), context.utf8.allSatisfy({ $0 >= 0x20 })
        else {
            throw SwarmError(
                .invalidArgument,
                "a git repository must have an https://, http:// or git:// address. "
                    + "For ssh, clone the repository and build its folder")
        }
        guard !reference.hasPrefix("-"), !reference.hasPrefix("+") else {
            throw SwarmError(.invalidArgument, "invalid git reference \(reference.debugDescription)")
        }
    }

    /// The address without a user name and password.
    package var shown: String {
        let parts = url.split(separator: "/", maxSplits: 2)
        guard parts.count > 1, let sign = parts[1].lastIndex(of: "@") else { return url }
        return parts[0] + "//" + url[url.index(after: sign)...]
    }
}
