import ImageSharing
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// The images of all services and their revisions. An actor, because decoding revisions must not block the node's loop.
actor NeededImages {
    private struct Entry {
        var version: UInt64
        var current: ImageKey?
        var earlier: Set<ImageKey>
    }

    private var entries: [ObjectID: Entry] = [:]

    /// Each image with one of its users, in words: `service web`.
    func images(in store: ObjectStore, where isWanted: @Sendable (ImageKey) -> Bool) -> [ImageKey: String] {
        var users: [ImageKey: String] = [:]
        var seen: [ObjectID: Entry] = [:]
        for service in store.services.sorted {
            let cached: Entry? = entries[service.id].flatMap { $0.version == service.version.index ? $0 : nil }
            let entry: Entry = cached ?? Self.entry(of: service)
            seen[service.id] = entry
            if let key = entry.current, isWanted(key) { users[key] = "service \(service.spec.name)" }
            for key in entry.earlier where users[key] == nil && isWanted(key) {
                users[key] = "a revision of service \(service.spec.name)"
            }
        }
        entries = seen
        return users
    }

    private static func entry(of service: Service) -> Entry {
        func key(_ spec: ServiceSpec?) -> ImageKey? { (spec?.taskTemplate.containerSpec?.image).flatMap(ImageKey.init) }
        let revisions: [ServiceRevision] = (try? RevisionLog(of: service).revisions(of: service)) ?? []
        let specs: [ServiceSpec?] = revisions.map(\.spec) + [service.previousSpec]
        return Entry(version: service.version.index, current: key(service.spec), earlier: Set(specs.compactMap(key)))
    }
}
