import EngineHTTP
import Execution
import FoundationEssentials
import LibCrypto
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// The images of all services, and of their and their stacks' revisions.
///
/// An actor, because decoding revisions must not block the node's loop.
actor NeededImages {
    /// An image as one version of a service names it.
    private struct Need {
        let image: String
        let key: ImageKey?
        /// With which that version's tasks would pull it.
        var login: String?
        var isCurrent: Bool = false
        /// In words: `service web`.
        var user: String

        init(_ spec: ServiceSpec, login: String?, user: String) {
            image = spec.taskTemplate.containerSpec?.image ?? ""
            (key, self.login, self.user) = (ImageKey(image), LoginScope.login(login, for: spec), user)
        }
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

    private var entries: [ObjectID: (version: UInt64, needs: [Need])] = [:]
    /// By the config that holds the revision, whose content never changes.
    private var stackEntries: [ObjectID: [(service: String, need: Need)]] = [:]

    /// Each image with one of its users, in words: `service web`.
    func images(in store: ObjectStore, where isWanted: @Sendable (ImageKey) -> Bool) -> [ImageKey: String] {
        var users: [ImageKey: String] = [:]
        for need in needs(in: store) {
            guard let key = need.key, need.isCurrent || users[key] == nil, isWanted(key) else { continue }
            users[key] = need.user
        }
        return users
    }

    /// The images of these services and stack revisions alone.
    func images(of objects: Set<ObjectID>, in store: ObjectStore) -> Set<ImageKey> {
        var found: [Need] = []
        for id in objects {
            if let service = store.services[id] { found += Self.needs(of: service) }
            if let config = store.configs[id] { found += Self.needs(inRevision: config).map(\.need) }
        }
        return Set(found.compactMap(\.key))
    }

    func uses(of query: ImageUseQuery, in store: ObjectStore) -> [String: ImageUse] {
        var uses: [String: ImageUse] = [:]
        for need in needs(in: store) {
            for name in query.matches(of: need.image) {
                let offered: String? = ImageReference(name).flatMap { query.logins[$0.repository] }
                let hasLogin: Bool = offered != nil && offered == need.login.map { SHA256.digest(of: Array($0.utf8)) }
                uses[name] = ImageUse(
                    isCurrent: need.isCurrent || uses[name]?.isCurrent == true,
                    hasLogin: hasLogin && uses[name]?.hasLogin != false)
            }
        }
        return uses
    }

    private func needs(in store: ObjectStore) -> [Need] {
        var all: [Need] = []
        let (known, knownRevisions) = (exchange(&entries, with: [:]), exchange(&stackEntries, with: [:]))
        for service in store.services.sorted {
            let cached: [Need]? = known[service.id].flatMap { $0.version == service.version.index ? $0.needs : nil }
            let needs: [Need] = cached ?? Self.needs(of: service)
            entries[service.id] = (service.version.index, needs)
            all += needs
        }
        for config in store.configs.sorted where config.spec.labels?[StackLabel.revision] != nil {
            let kept: [(service: String, need: Need)] = knownRevisions[config.id] ?? Self.needs(inRevision: config)
            stackEntries[config.id] = kept
            for (service, var need) in kept {
                // A stack's rollback keeps the login that the service has then.
                need.login = store.services.named(service)?.registryAuth
                all.append(need)
            }
        }
        return all
    }

    private static func needs(inRevision config: Config) -> [(service: String, need: Need)] {
        guard let data = Data(base64Encoded: config.spec.data ?? ""), JSONWeight.isDecodable(data),
            let revision = try? JSONDecoder().decode(StackRevision.self, from: data)
        else { return [] }
        let user: String = "a revision of stack \(config.spec.labels?[StackLabel.namespace] ?? "")"
        return revision.services.map { ($0.spec.name, Need($0.spec, login: nil, user: user)) }
    }

    private static func needs(of service: Service) -> [Need] {
        var needs: [Need] = [Need(service.spec, login: service.registryAuth, user: "service \(service.spec.name)")]
        needs[0].isCurrent = true
        let user: String = "a revision of service \(service.spec.name)"
        if let previous = service.previousSpec {
            needs.append(Need(previous, login: service.previousRegistryAuth ?? service.registryAuth, user: user))
        }
        guard let log = try? RevisionLog(of: service), let revisions = try? log.revisions(of: service) else {
            return needs
        }
        return needs
            + revisions.map { Need($0.spec, login: log.registryAuth(ofRevision: $0.number, of: service), user: user) }
    }
}
