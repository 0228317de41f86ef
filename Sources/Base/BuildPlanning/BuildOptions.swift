package import SwarmCore

/// What a client asks of one build.
package struct BuildOptions: Sendable, Hashable {
    package static let maximumContextBytes: Int64 = 2 << 30
    package static let maximumContextEntries = 500_000
    /// The name in the archive of a Dockerfile that is not part of the context. It is removed before the build.
    package static let addedDockerfile = ".swarmctl.Dockerfile"

    package enum Network: Sendable, Hashable {
        case bridge, host, none
        /// A network of the node, or an attachable one of the swarm.
        case named(String)

        package var name: String {
            switch self {
            case .bridge: "bridge"
            case .host: "host"
            case .none: "none"
            case .named(let name): name
            }
        }
    }

    /// `NAME[:TAG]` each.
    package var names: [String] = []
    /// If false, the image is stored under its digest only, and no tag moves.
    package var movesTags = true
    package var stack: String?
    /// A git address. Without one, the context is uploaded.
    package var remote: String?
    package var dockerfile = "Dockerfile"
    /// A source-to-image builder, which replaces the Dockerfile.
    package var builderImage: String?
    package var arguments: [String: String] = [:]
    package var labels: [String: String] = [:]
    package var secrets = BuildSecrets()
    package var target: String?
    package var usesCache = true
    package var pulls = false
    package var network = Network.bridge
    /// `NAME:ADDRESS` each.
    package var extraHosts: [String] = []
    package var memoryBytes: Int64?
    package var sharedMemoryBytes: Int64?

    package init() {}

    /// The files that may be the Dockerfile, in order of precedence.
    package static func dockerfileNames(_ name: String) -> [String] {
        [name] + (name == "Dockerfile" ? ["dockerfile", "Containerfile"] : [])
    }

    package static func network(named name: String) throws(SwarmError) -> Network {
        guard !name.contains(":") else {
            throw .invalid("a build cannot use the network \(name.debugDescription): name a network, host or none")
        }
        if ["", "default"].contains(name) { return .bridge }
        return [Network.bridge, .host, .none].first { $0.name == name } ?? .named(name)
    }

    /// The lines that `extraHosts` add to a step's /etc/hosts.
    package func hostLines() throws(SwarmError) -> [String] {
        try extraHosts.map { text throws(SwarmError) in
            let name = text.prefix { $0 != ":" && $0 != "=" }
            let address = text.dropFirst(name.count + 1).filter { $0 != "[" && $0 != "]" }
            guard !name.isEmpty, !name.contains(where: \.isWhitespace),
                IPv4Address(String(address)) != nil || IPv6Address(String(address)) != nil
            else { throw .invalid("cannot add the host \(text.debugDescription) to a build: write NAME:ADDRESS") }
            return "\(address)\t\(name)"
        }
    }

    package static var contextTooLarge: SwarmError {
        SwarmError(
            .invalidArgument,
            "the build context is larger than \(maximumContextBytes >> 30) GiB or has more than "
                + "\(maximumContextEntries) files: list what the build does not need in .dockerignore")
    }
}
