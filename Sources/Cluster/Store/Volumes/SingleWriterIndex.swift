package import SwarmModel

/// The volumes that the services with `volume.single-writer` write to.
package struct SingleWriterIndex: Sendable {
    private var mounts: MountIndex = .init()

    var isEmpty: Bool { mounts.isEmpty }
    /// In order.
    package var services: [ObjectID] { mounts.services.sorted() }

    package func owners(of name: String) -> [VolumeIndex.User] { mounts.users(of: name) }

    mutating func replace(_ id: ObjectID, with service: Service?) {
        let written: [VolumeMount]? = service.flatMap { $0.spec.hasSingleWriter ? VolumeMount.written(by: $0) : nil }
        mounts.replace(mountsOf: id, with: written ?? [])
    }
}
