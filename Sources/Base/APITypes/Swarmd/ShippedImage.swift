package import SwarmModel

/// What the client, which updates the images of the edge and the tunnels, and `doctor` agree on.
package enum ShippedImage {
    package static let edge: String = "traefik:v3.8"

    /// A minor version of Traefik, from a tag such as `v3.7` or `3.7.2`.
    private struct Series {
        let major: UInt16
        let minor: UInt16

        init?(_ tag: String?) {
            let numbers: [UInt16?] = (tag ?? "").trimmingPrefix("v").split(separator: ".").map { UInt16($0) }
            guard (2...3).contains(numbers.count), !numbers.contains(nil), let major = numbers[0],
                let minor = numbers[1]
            else { return nil }
            (self.major, self.minor) = (major, minor)
        }
    }

    /// Whether `version` of this image is Traefik's, and an earlier minor version than that of ``edge``.
    ///
    /// Another major version never is, because it needs other settings.
    package static func isOutdatedTraefik(_ image: ImageReference, version: String?) -> Bool {
        guard image.path.split(separator: "/").last == "traefik", let own = Series(version),
            let shipped = Series(ImageReference(edge)?.tag)
        else { return false }
        return own.major == shipped.major && own.minor < shipped.minor
    }

    /// Where to look for the successor of an image, best first. All are tags of its repository.
    package static func successors(of image: ImageReference) -> [ImageReference] {
        guard let own = image.effectiveTag else { return [] }
        let shipped: ImageReference? = ImageReference(edge)
        let isOfficial: Bool = image.repository == shipped?.repository
        var tags: [String?] = [own]
        if isOutdatedTraefik(image, version: own) {
            // A mirror may lack the newer tag.
            tags = isOfficial ? [shipped?.tag] : [shipped?.tag, own]
        } else if isOfficial, let series = Series(own) {
            tags = ["v\(series.major).\(series.minor)"]
        }
        return tags.map { (tag: String?) -> ImageReference in
            var next: ImageReference = image
            (next.tag, next.digest) = (tag, nil)
            return next
        }
    }
}
