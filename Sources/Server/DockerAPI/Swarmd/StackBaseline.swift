import LibCrypto
package import Store
import SwarmCore
import SwarmModel

/// Tells whether a stack has changed since a tool last deployed it.
///
/// The tool's mark and a hash of the stack are a label of the stack's newest revision. So the baseline goes away with
/// the stack, and another client's deployment ends it.
package struct StackBaseline {
    static let label: String = "com.swarmd.stack.baseline"
    static let maximumMarkLength: Int = 64

    private let stack: String
    private let store: ObjectStore

    package init(of stack: String, in store: ObjectStore) { (self.stack, self.store) = (stack, store) }

    /// Nil if there is no baseline, or the stack has changed since.
    func mark() throws -> String? {
        let parts: [Substring] = newestRevision?.spec.labels?[Self.label]?.split(separator: "/") ?? []
        return try parts.count == 2 && parts[1] == hash() ? String(parts[0]) : nil
    }

    /// The newest revision, labelled with the present state of the stack.
    func revision(marked mark: String) throws -> Config {
        guard (1...Self.maximumMarkLength).contains(mark.count), mark.isAlphanumeric(or: "-") else {
            throw SwarmError(
                .invalidArgument, "invalid mark: use 1 to \(Self.maximumMarkLength) letters, digits or hyphens")
        }
        guard var revision = newestRevision else {
            throw SwarmError(
                .notFound, "stack \(stack) has no revision to record a baseline on: run `swarmctl stack deploy` first")
        }
        revision.spec.labels?[Self.label] = "\(mark)/\(try hash())"
        return revision
    }

    private var newestRevision: Config? {
        func number(_ config: Config) -> Int { SerialNumber.parse(config.spec.labels?[StackLabel.revision] ?? "") ?? 0 }
        return store.configs.sorted.filter { contains($0.spec.labels) && $0.isStackRevision }
            .max { number($0) < number($1) }
    }

    private func contains(_ labels: [String: String]?) -> Bool { labels?[StackLabel.namespace] == stack }

    /// Networks, secrets and configs count by their IDs, because their content cannot change.
    package func hash() throws -> String {
        let hash: SHA256 = SHA256()
        for service in store.services.sorted where contains(service.spec.labels) && !service.spec.isOneOff {
            var spec: ServiceSpec = service.spec
            // A deployment keeps the autoscaler's count, so that count is no drift.
            if spec.options.autoscaleMax != nil { spec.mode.replicated?.replicas = nil }
            hash.update(try OrderedJSON.encode(spec))
        }
        var ids: [ObjectID] = store.networks.sorted.filter { contains($0.spec.labels) }.map(\.id)
        ids += store.secrets.sorted.filter { contains($0.spec.labels) && $0.spec.labels?[StackLabel.source] == nil }
            .map(\.id)
        ids += store.configs.sorted.filter { contains($0.spec.labels) && !$0.isStackRevision }.map(\.id)
        hash.update(try OrderedJSON.encode(ids))
        return Hexadecimal.encode(hash.finish())
    }
}
