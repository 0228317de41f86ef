/// Paths inside a container. Two paths name the same mount point if their normalized forms are equal.
package enum ContainerPath {
    /// Returns the absolute path without `.`, `..`, repeated slashes or a trailing slash.
    ///
    /// A relative path starts at the root, and `..` never leaves the root. Symbolic links are not resolved.
    package static func normalized(_ path: String) -> String {
        // Split bytes, because a slash followed by a combining mark is a single `Character`.
        var components: [Substring] = []
        for component in path.utf8.split(separator: UInt8(ascii: "/")).map({ Substring($0) }) {
            switch component {
            case ".": break
            case "..": _ = components.popLast()
            default: components.append(component)
            }
        }
        return "/" + components.joined(separator: "/")
    }

    /// The number of components of a normalized path. A mount must come after every mount of lower depth.
    package static func depth(of path: String) -> Int {
        path.utf8.split(separator: UInt8(ascii: "/")).count
    }
}

extension Mount {
    /// The normalized target, for comparisons.
    package var mountPoint: String { ContainerPath.normalized(target ?? "") }
}
