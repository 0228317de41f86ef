/// An image that a request names in two parameters. As in dockerd, `tag` replaces a tag that the name has.
enum TaggedName {
    static func of(_ name: String, tag: String?) -> String {
        guard let tag, !tag.isEmpty else { return name }
        let digest: Substring = name.drop { $0 != "@" }
        return "\(repository(of: name)):\(tag)\(digest)"
    }

    /// For a pull, `tag` may be a digest, and the name may end with a colon.
    static func pulled(_ name: String, tag: String?) -> String {
        if let tag, tag.contains(":") { return "\(repository(of: name))@\(tag)" }
        return of(name.hasSuffix(":") ? String(name.dropLast()) : name, tag: tag)
    }

    /// The name without its tag and digest. A colon before a slash is that of a registry's port.
    static func repository(of name: String) -> Substring {
        let bare: Substring = name.prefix { $0 != "@" }
        guard let colon = bare.lastIndex(of: ":"), !bare[colon...].contains("/") else { return bare }
        return bare[..<colon]
    }
}
