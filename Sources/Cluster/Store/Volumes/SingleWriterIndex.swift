import HashTreeCollections
package import SwarmModel

/// The volumes that the services with `volume.single-writer` write to.
package struct SingleWriterIndex: Sendable {
    private var mountsByService: TreeDictionary<ObjectID, [VolumeMount]> = [:]
    private var servicesByKey: MultiIndex = .init()

    var isEmpty: Bool { mountsByService.isEmpty }
    /// In order.
    package var services: [ObjectID] { mountsByService.keys.sorted() }

    func owners(of name: String) -> [VolumeIndex.User] {
        (servicesByKey[name] + servicesByKey[VolumeMount.key(of: name)]).flatMap { id in
            (mountsByService[id] ?? []).filter { $0.matches(name) }.map {
                VolumeIndex.User(service: id, mount: $0, slot: $0.slot(of: name))
            }
        }
    }

    mutating func replace(_ id: ObjectID, with service: Service?) {
        for mount in mountsByService.removeValue(forKey: id) ?? [] { servicesByKey.remove(id, under: mount.key) }
        guard let service, service.spec.hasSingleWriter else { return }
        let mounts: [VolumeMount] = VolumeMount.written(by: service)
        for mount in mounts { servicesByKey.insert(id, under: mount.key) }
        mountsByService[id] = mounts.isEmpty ? nil : mounts
    }
}
