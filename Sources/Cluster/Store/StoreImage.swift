package import SwarmCore
import SwarmModel

/// The whole store as one list, for snapshots on disk and to followers.
package struct StoreImage: Sendable, Equatable {
    package var index: UInt64
    /// In the order of ``ObjectKind``, then of their identifiers, so that equal stores have equal images.
    package var objects: [StoreObject]
    package var unknownFields = UnknownFields()
    private var freed: FreedAddresses

    package init(_ store: ObjectStore) {
        index = store.index
        objects = ObjectKind.allCases.flatMap { StoreTable(of: $0).objects(store) }
        unknownFields = store.unknownFields
        freed = store.freed
    }

    /// The store that this image was taken of, indexes rebuilt.
    package var store: ObjectStore {
        var store = ObjectStore()
        store.index = index
        store.unknownFields = unknownFields
        store.freed = freed
        for object in objects { store.put(object, replacing: nil) }
        return store
    }
}

extension StoreImage: KeepsUnknownFields {
    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: ImageKey.self)
        let format = try container.decodeIfPresent(Int.self, forKey: .formatVersion)
        try DataFormat.check(format ?? 1, of: "the snapshot of the swarm's state")
        index = try container.decode(UInt64.self, forKey: format == nil ? .index : .appliedIndex)
        objects = try ObjectKind.allCases.flatMap { try StoreTable(of: $0).decode(container) }
        freed = try container.decodeIfPresent(FreedAddresses.self, forKey: .freedAddresses) ?? FreedAddresses()
    }

    package func encode(to encoder: any Encoder) throws { try store.encode(to: encoder) }
}

/// The form of the store's image, written without making one.
extension ObjectStore: Encodable, WritesUnknownFields {
    /// The first format with custom resources.
    private static let resourcesFormat = 3

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: ImageKey.self)
        try container.encode(Self.resourcesFormat, forKey: .formatVersion)
        try container.encode(index, forKey: .appliedIndex)
        for kind in ObjectKind.allCases { try StoreTable(of: kind).encode(self, &container) }
        if !freed.isEmpty { try container.encode(freed, forKey: .freedAddresses) }
    }
}

private enum ImageKey: CodingKey {
    case formatVersion, index, appliedIndex, freedAddresses
    case cluster, nodes, networks, services, secrets, configs, tasks, resources
}

/// How the objects of one kind are listed, written and read. The compiler requires one for every kind.
private struct StoreTable {
    let objects: (ObjectStore) -> [StoreObject]
    let encode: (ObjectStore, inout KeyedEncodingContainer<ImageKey>) throws -> Void
    let decode: (KeyedDecodingContainer<ImageKey>) throws -> [StoreObject]

    init(of kind: ObjectKind) {
        switch kind {
        case .cluster:
            objects = { $0.cluster.map { [.cluster($0)] } ?? [] }
            encode = { try $1.encodeIfPresent($0.cluster, forKey: .cluster) }
            decode = { try $0.decodeIfPresent(Cluster.self, forKey: .cluster).map { [.cluster($0)] } ?? [] }
        case .node: self = Self(.nodes, \.nodes, StoreObject.node)
        case .network: self = Self(.networks, \.networks, StoreObject.network)
        case .service: self = Self(.services, \.services, StoreObject.service)
        case .secret: self = Self(.secrets, \.secrets, StoreObject.secret)
        case .config: self = Self(.configs, \.configs, StoreObject.config)
        case .task: self = Self(.tasks, \.tasks, StoreObject.task)
        case .resource: self = Self(.resources, \.resources, StoreObject.resource, isOptional: true)
        }
    }

    /// An optional table is missing in the images of earlier releases.
    private init<Object>(
        _ key: ImageKey, _ table: KeyPath<ObjectStore, Table<Object>>, _ wrap: @escaping (Object) -> StoreObject,
        isOptional: Bool = false
    ) {
        objects = { $0[keyPath: table].sorted.map(wrap) }
        encode = { try $1.encode($0[keyPath: table], forKey: key) }
        decode = { isOptional && !$0.contains(key) ? [] : try $0.decode([Object].self, forKey: key).map(wrap) }
    }
}
