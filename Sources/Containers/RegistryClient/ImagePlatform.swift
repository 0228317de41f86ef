import HostSystem
import SwarmModel

/// An operating system and processor as indexes name them, such as `linux/arm/v7`.
package struct ImagePlatform: Sendable, Hashable, Codable, CustomStringConvertible {
    package var architecture: String
    package var os: String
    package var variant: String?

    package init(os: String, architecture: String, variant: String? = nil) {
        (self.os, self.architecture, self.variant) = (os, architecture, variant)
    }

    /// What this program runs on.
    package static let host = ImagePlatform(
        os: "linux", architecture: MachineArchitecture.imageName,
        variant: ProcessorLevel.host > 1 ? "v\(ProcessorLevel.host)" : nil)

    package var description: String {
        variant.flatMap { $0.isEmpty ? nil : "\(os)/\(architecture)/\($0)" } ?? "\(os)/\(architecture)"
    }

    package func runs(_ image: ImagePlatform) -> Bool { level(of: image) != nil }

    /// The entries of `index` that may run on this platform: the highest level first, and the first among equals.
    package func candidates(in index: ImageIndex) -> [BlobDescriptor] {
        let ranked = index.manifests.compactMap { entry -> (level: Int, entry: BlobDescriptor)? in
            if let platform = entry.platform { return level(of: platform).map { ($0, entry) } }
            // Neither an inner index nor an only image needs to name a platform.
            let images = index.manifests.count { $0.platform?.os != "unknown" }
            return MediaType.isIndex(entry.mediaType) || images == 1 ? (Self.nativeLevel - 1, entry) : nil
        }
        return ranked.sorted { $0.level > $1.level }.map(\.entry)
    }

    private static let nativeLevel = 100

    /// How well an image for `other` runs here: nil when it does not run, more is better.
    private func level(of other: ImagePlatform) -> Int? {
        let (here, there) = (normalized, other.normalized)
        let (mine, theirs) = (Self.number(here.variant), Self.number(there.variant))
        guard here.os == there.os, theirs <= mine else { return nil }
        if here.architecture == there.architecture { return Self.nativeLevel + theirs }
        return ["amd64": "386", "arm64": "arm"][here.architecture] == there.architecture ? theirs : nil
    }

    /// One spelling for each processor; a variant that is the architecture's baseline is spelled out.
    private var normalized: ImagePlatform {
        var result = ImagePlatform(
            os: os.lowercased(), architecture: architecture.lowercased(), variant: variant?.lowercased())
        switch result.architecture {
        case "armhf": (result.architecture, result.variant) = ("arm", "v7")
        case "armel": (result.architecture, result.variant) = ("arm", "v6")
        case "i386", "i686": result.architecture = "386"
        default: result.architecture = Platform.normalized(architecture: architecture)
        }
        if result.variant ?? "" == "" {
            result.variant = Platform.baselineVariant(of: result.architecture) ?? "v0"
        }
        return result
    }

    /// 7 for `v7` and `7`; a variant without a number is beyond every processor.
    private static func number(_ variant: String?) -> Int {
        Int((variant ?? "").trimmingPrefix("v").prefix { $0.isNumber }) ?? Int.max
    }
}
