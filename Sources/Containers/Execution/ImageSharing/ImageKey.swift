import SwarmModel

/// The image of a service or task, in the form in which nodes look it up.
package struct ImageKey: Sendable, Hashable, Comparable, CustomStringConvertible {
    package enum Kind: Sendable, Hashable {
        case tag
        /// The digest of a manifest, in a repository.
        case digest(repository: String, digest: String)
        case id
    }

    /// The name of the image's record: `docker.io/library/app:1`, `docker.io/library/app@sha256:…` or `sha256:…`.
    package let name: String
    package let kind: Kind

    package init?(_ reference: String) {
        guard let parsed = ImageReference(reference) else { return nil }
        if ImageReference("image@" + reference)?.digest == reference {
            (name, kind) = (reference, .id)
        } else if let digest = parsed.digest {
            (name, kind) = ("\(parsed.repository)@\(digest)", .digest(repository: parsed.repository, digest: digest))
        } else {
            (name, kind) = (parsed.canonical, .tag)
        }
    }

    /// Content cannot prove that a tag belongs to it, so only managers are trusted with tags.
    package var isTag: Bool { kind == .tag }

    package var description: String { kind == .id ? name : ImageReference(name)?.familiar ?? name }

    package func matches(_ image: SharedImage) -> Bool {
        switch kind {
        case .tag: image.name == name
        case .digest(let repository, let digest):
            image.digest == digest && ImageReference(image.name)?.repository == repository
        case .id: image.id == name
        }
    }

    package static func < (left: ImageKey, right: ImageKey) -> Bool { left.name < right.name }
}
