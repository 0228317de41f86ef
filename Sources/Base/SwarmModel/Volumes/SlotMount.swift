/// Ties a tracked volume to one slot, whose spec does not have the volume's name.
///
/// It is an unnamed volume, or the slot's own copy of a named volume that each node has separately.
package struct SlotMount: Sendable, Hashable, Codable {
    /// The slot of a global service, whose task is the one on the volume's node.
    package static let onEachNode: Int = 0

    package var serviceID: ObjectID
    /// A named volume's copy outlives its service, and goes to the next one of this name.
    package var serviceName: String
    package var slot: Int
    /// The normalized path in the container.
    package var path: String
    /// The name in the spec. It is nil for an unnamed volume.
    package var namedVolume: String?
    /// The source of the mount around an unnamed volume. Only a task of release 0.5 can have had both.
    package var enclosingSource: String?
    /// The slot has ended, or has another volume. The node makes an old copy of this one, and the record then ends.
    package var isReleased: Bool = false

    package init(of service: Service, slot: Int, path: String, namedVolume: String? = nil) {
        serviceID = service.id
        serviceName = service.spec.name
        self.slot = slot
        self.path = path
        self.namedVolume = namedVolume
    }

    /// Whether a container gets this unnamed volume. A mount at its path replaces it, as does a new one around it.
    package func isMounted(in container: ContainerSpec?) -> Bool {
        let mounts: [Mount] = container?.mounts ?? []
        return mounts.allSatisfy { $0.mountPoint != path || $0.isUnnamedVolume }
            && [nil, enclosingSource].contains(container?.source(around: path))
    }

    /// A slot's own copy of a named volume has this name, followed by the slot's number.
    package static func prefix(ofCopiesOf volume: String) -> String { volume + "." }
}

extension ContainerSpec {
    /// The source of the mount of which a normalized path is a subdirectory; nil unless that one keeps what is written.
    package func source(around path: String) -> String? {
        let inner: Mount? = (mounts ?? []).filter { $0.contains(path) }.max { $0.mountPoint < $1.mountPoint }
        return inner.flatMap(WritableStorage.init).map(\.source)
    }
}

extension Mount {
    package var isUnnamedVolume: Bool { ["", "volume"].contains(type ?? "") && source?.isEmpty != false }
}
