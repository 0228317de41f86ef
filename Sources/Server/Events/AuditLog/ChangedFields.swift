import Store
import SwarmCore
import SwarmModel

/// Names the fields that an update changed. It looks into maps but not into lists, and never returns a value.
enum ChangedFields {
    private static let depthMax = 6

    static func between(_ before: StoreObject, _ after: StoreObject) -> [String] {
        switch (before, after) {
        case (.service(let old), .service(let new)):
            paths(old.spec, new.spec) + (old.registryAuth == new.registryAuth ? [] : ["RegistryAuth"])
        case (.node(let old), .node(let new)): paths(old.spec, new.spec)
        case (.secret(let old), .secret(let new)):
            labels(old.spec.labels, new.spec.labels) + (old.spec.data == new.spec.data ? [] : ["Data"])
        case (.config(let old), .config(let new)): labels(old.spec.labels, new.spec.labels)
        case (.resource(let old), .resource(let new)) where new.spec.kind == BackupTarget.kind:
            // The keys of its maps are a user's text too.
            paths(old.spec.payload, new.spec.payload, under: "", depth: depthMax - 1)
        case (.resource(let old), .resource(let new)):
            paths(old.spec.payload, new.spec.payload, under: "", depth: 0) + labels(old.spec.labels, new.spec.labels)
        case (.cluster(let old), .cluster(let new)):
            paths(old.spec, new.spec) + credentials(old, new)
                + (old.volumeOnLoss == new.volumeOnLoss ? [] : ["VolumeOnLoss"])
        default: []
        }
    }

    private static func credentials(_ old: Cluster, _ new: Cluster) -> [String] {
        [
            ("JoinTokens.Worker", old.joinTokens?.worker != new.joinTokens?.worker),
            ("JoinTokens.Manager", old.joinTokens?.manager != new.joinTokens?.manager),
            ("UnlockKey", old.unlockKey != new.unlockKey), ("RootCA", old.rootRotation?.key != new.rootRotation?.key),
        ].filter(\.1).map(\.0)
    }

    private static func labels(_ old: [String: String]?, _ new: [String: String]?) -> [String] {
        let (old, new) = (old ?? [:], new ?? [:])
        let changed = new.filter { old[$0.key] != $0.value }.keys + old.keys.filter { new[$0] == nil }
        return changed.sorted().map { "Labels." + $0 }
    }

    private static func paths<Value: Encodable>(_ old: Value, _ new: Value) -> [String] {
        func packed(_ value: Value) -> PackedValue? { (try? Packed.encode(value)).flatMap(PackedValue.init(bytes:)) }
        return paths(packed(old), packed(new), under: "", depth: 0)
    }

    private static func paths(_ old: PackedValue?, _ new: PackedValue?, under path: String, depth: Int) -> [String] {
        guard old != new else { return [] }
        guard depth < depthMax, let old = members(old), let new = members(new) else { return [path] }
        return Set(old.keys).union(new.keys).sorted().flatMap { key in
            paths(old[key], new[key], under: path.isEmpty ? key : path + "." + key, depth: depth + 1)
        }
    }

    /// An absent value counts as an empty map. Nil for a value that is no map.
    private static func members(_ value: PackedValue?) -> [String: PackedValue]? {
        guard let value else { return [:] }
        return try? Packed.decode([String: PackedValue].self, from: value.bytes)
    }
}
