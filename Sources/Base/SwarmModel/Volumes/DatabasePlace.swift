/// One writable mount of a container, with what is known about a database there.
package struct DatabasePlace: Sendable, Equatable {
    /// Which nodes reach the same data under the same name.
    package enum Reach: Sendable {
        case ownNode
        case allNodes
        /// Only the node can tell a network file system behind a path or a volume's name.
        case unknown
    }

    /// The normalized path in the container.
    package let path: String
    /// For messages, such as `volume shop_data`.
    package let subject: String
    /// The name, if it is a volume.
    package let volume: String?
    package let isUnnamed: Bool
    /// Each name that the storage has, as a kind followed by the components of a path.
    package let locations: [[String]]
    package var reach: Reach
    package var server: Database?
    package var files: Database?

    package var database: Database? { server ?? files }

    /// The same storage, as another container would have it.
    package var withoutFindings: DatabasePlace {
        var place: DatabasePlace = self
        place.server = nil
        place.files = nil
        return place
    }

    /// Nil if the container keeps nothing there. At least one of the three must describe the path.
    init?(path: String, mount: Mount?, finding: MountFinding?, claim: VolumeClaim?) {
        let storage: WritableStorage? = mount.flatMap(WritableStorage.init)
        guard let source = claim?.name ?? finding?.source ?? storage?.source else { return nil }
        let subpath: [String] = Self.components(of: mount?.volumeOptions?.subpath ?? "")
        let options: [String: String] = mount?.volumeOptions?.driverConfig?.options ?? [:]
        let isNetwork: Bool = Mount.networkFileSystems.contains(options["type"] ?? "")
        // A slot's own copy takes the place of the name in the spec, and may still have that name on its node.
        let former: String? = claim == nil ? storage?.source : claim?.origin == .existing ? claim?.namedVolume : nil
        var locations: [[String]] = [source, former, mount?.hostFolder].compactMap { $0 }.map { name in
            let location: [String] = [name.hasPrefix("/") ? "path" : "volume"] + Self.components(of: name)
            // The path that a node reports may include the subpath.
            let isWhole: Bool =
                name == finding?.source && name.hasPrefix("/") && location.suffix(subpath.count) == subpath
            return isWhole ? location : location + subpath
        }
        if isNetwork, let device = options["device"] {
            let address: Substring? = options["o"]?.split(separator: ",").first { $0.hasPrefix("addr=") }?.dropFirst(5)
            let export: String = device.hasPrefix(":") ? String(address ?? "") + device : device
            locations.append(["export"] + Self.components(of: export) + subpath)
        }
        let shown: String = claim?.name ?? storage?.source ?? source
        self.path = path
        self.locations = locations.indices.filter { !locations[..<$0].contains(locations[$0]) }.map { locations[$0] }
        volume = shown.hasPrefix("/") ? nil : shown
        isUnnamed = storage == nil && (claim != nil || finding?.place == .unnamed)
        subject = isUnnamed ? "the unnamed volume at \(path)" : (volume == nil ? "path " : "volume ") + shown
        if let finding {
            reach = finding.place == .server ? .allNodes : .ownNode
        } else {
            reach = claim != nil ? .ownNode : storage?.isLocal == false ? .allNodes : .unknown
        }
        server = finding?.server
        files = finding?.files
    }

    package func overlaps(_ other: DatabasePlace) -> Bool {
        locations.contains { own in other.locations.contains { $0.starts(with: own) || own.starts(with: $0) } }
    }

    /// Whether both may have the same data even if their containers are on different nodes.
    package func mayBeShared(with other: DatabasePlace) -> Bool { reach != .ownNode && other.reach != .ownNode }

    /// Whether they do, provided that they overlap.
    package func isShared(with other: DatabasePlace) -> Bool {
        mayBeShared(with: other) && (reach == .allNodes || other.reach == .allNodes)
    }

    static func components(of path: String) -> [String] {
        path.split(separator: "/").filter { $0 != "." }.map(String.init)
    }
}
