/// A registry, or the repositories at and below a path in it. It matches whole path components only.
package struct RepositoryPrefix: Sendable, Equatable {
    /// The lowercase host with its port, and then the path's components.
    private let components: [String]

    /// Returns nil unless the text starts with a registry: `team` could be a user or an image on Docker Hub.
    package init?(_ text: String) {
        let ending = ["/*", "/"].first { text.hasSuffix($0) } ?? ""
        let prefix = text.dropLast(ending.count)
        let host = prefix.prefix { $0 != "/" }
        // Two more components keep the parser from inserting `library/`.
        guard host.contains(".") || host.contains(":") || host == "localhost",
            let reference = ImageReference("\(prefix)/a/b")
        else { return nil }
        components = Array(Self.components(of: reference).dropLast(2))
    }

    package func contains(_ image: ImageReference) -> Bool { Self.components(of: image).starts(with: components) }

    private static func components(of image: ImageReference) -> [String] {
        [image.domain.lowercased()] + image.path.split(separator: "/").map(String.init)
    }
}
