import EngineHTTP
import Execution
import FoundationEssentials
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// The images of all services, and of their and their stacks' revisions.
///
/// An actor, because decoding revisions must not block the node's loop.
actor NeededImages {
    private struct Entry {
        var version: UInt64
        var current: ImageKey?
        var earlier: Set<ImageKey>
    }

    /// The part of a stack's revision that names images.
    private struct StackRevision: Decodable {
        struct KeptService: Decodable {
            var spec: ServiceSpec
            enum CodingKeys: String, CodingKey { case spec = "Spec" }
        }
        var services: [KeptService]
        enum CodingKeys: String, CodingKey { case services = "Services" }
    }

    private var entries: [ObjectID: Entry] = [:]
    /// By the config that holds the revision, whose content never changes.
    private var stackImages: [ObjectID: [ImageKey]] = [:]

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
        var revisions: [ObjectID: [ImageKey]] = [:]
        for config in store.configs.sorted where config.spec.labels?[StackLabel.revision] != nil {
            let keys: [ImageKey] = stackImages[config.id] ?? Self.images(inRevision: config)
            revisions[config.id] = keys
            for key in keys where users[key] == nil && isWanted(key) {
                users[key] = "a revision of stack \(config.spec.labels?[StackLabel.namespace] ?? "")"
            }
        }
        stackImages = revisions
        return users
    }

    private static func images(inRevision config: Config) -> [ImageKey] {
        guard let data = Data(base64Encoded: config.spec.data ?? ""), JSONWeight.isDecodable(data),
            let revision = try? JSONDecoder().decode(StackRevision.self, from: data)
        else { return [] }
        return revision.services.compactMap { ($0.spec.taskTemplate.containerSpec?.image).flatMap(ImageKey.init) }
    }

    private static func entry(of service: Service) -> Entry {
        func key(_ spec: ServiceSpec?) -> ImageKey? { (spec?.taskTemplate.containerSpec?.image).flatMap(ImageKey.init) }
        let revisions: [ServiceRevision] = (try? RevisionLog(of: service).revisions(of: service)) ?? []
        let specs: [ServiceSpec?] = revisions.map(\.spec) + [service.previousSpec]
        return Entry(version: service.version.index, current: key(service.spec), earlier: Set(specs.compactMap(key)))
    }
}
