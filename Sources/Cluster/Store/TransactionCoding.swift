import SwarmCore
import SwarmModel

// As Swift itself codes enumerations, `{"config": {"_0": …}}`, but by asking for each name instead of making a list of
// all: that was a fifth of what it costs a follower to read an entry of the log.

extension ObjectKind: CodingKey {}

/// What a case carries.
private struct Content<Value: Codable>: Codable {
    var value: Value

    enum CodingKeys: String, CodingKey { case value = "_0" }

    func encode(to encoder: any Encoder) throws {
        if try Packed.encodeOnlyEntry(CodingKeys.value.rawValue, value, to: encoder) { return }
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(value, forKey: .value)
    }
}

/// Writes a case's name and what it carries.
private func encode<Name: CodingKey>(_ name: Name, _ value: some Codable, to encoder: any Encoder) throws {
    let content = Content(value: value)
    if try Packed.encodeOnlyEntry(name.stringValue, content, to: encoder) { return }
    var container = encoder.container(keyedBy: Name.self)
    try container.encode(content, forKey: name)
}

private func unknownCase(_ type: Any.Type, _ decoder: any Decoder) -> DecodingError {
    .dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "no known case of \(type) is there"))
}

extension StoreObject: Codable {
    package init(from decoder: any Decoder) throws {
        if let entry = try Packed.onlyEntry(of: decoder), let kind = ObjectKind(rawValue: entry.name),
            let content = try Packed.onlyEntry(of: entry.value)
        {
            self = try Self(kind, from: content.value)
            return
        }
        let container = try decoder.container(keyedBy: ObjectKind.self)
        func object<Object: Codable>(_ kind: ObjectKind) throws -> Object {
            try container.decode(Content<Object>.self, forKey: kind).value
        }
        guard let kind = ObjectKind.allCases.first(where: { container.contains($0) }) else {
            throw unknownCase(StoreObject.self, decoder)
        }
        self =
            switch kind {
            case .cluster: .cluster(try object(kind))
            case .node: .node(try object(kind))
            case .service: .service(try object(kind))
            case .network: .network(try object(kind))
            case .secret: .secret(try object(kind))
            case .config: .config(try object(kind))
            case .task: .task(try object(kind))
            case .resource: .resource(try object(kind))
            }
    }

    private init(_ kind: ObjectKind, from decoder: any Decoder) throws {
        // Through a container, so that the object keeps its unknown fields.
        let container = try decoder.singleValueContainer()
        self =
            switch kind {
            case .cluster: .cluster(try container.decode(Cluster.self))
            case .node: .node(try container.decode(Node.self))
            case .service: .service(try container.decode(Service.self))
            case .network: .network(try container.decode(Network.self))
            case .secret: .secret(try container.decode(Secret.self))
            case .config: .config(try container.decode(Config.self))
            case .task: .task(try container.decode(SwarmTask.self))
            case .resource: .resource(try container.decode(CustomResource.self))
            }
    }

    package func encode(to encoder: any Encoder) throws {
        switch self {
        case .cluster(let cluster): try Store.encode(ObjectKind.cluster, cluster, to: encoder)
        case .node(let node): try Store.encode(ObjectKind.node, node, to: encoder)
        case .service(let service): try Store.encode(ObjectKind.service, service, to: encoder)
        case .network(let network): try Store.encode(ObjectKind.network, network, to: encoder)
        case .secret(let secret): try Store.encode(ObjectKind.secret, secret, to: encoder)
        case .config(let config): try Store.encode(ObjectKind.config, config, to: encoder)
        case .task(let task): try Store.encode(ObjectKind.task, task, to: encoder)
        case .resource(let resource): try Store.encode(ObjectKind.resource, resource, to: encoder)
        }
    }
}

extension StoreAction: Codable {
    private enum CodingKeys: String, CodingKey { case create, update, remove }

    private struct Removal: Codable {
        var kind: ObjectKind
        var id: ObjectID

        enum CodingKeys: String, CodingKey { case kind = "_0", id = "_1" }
    }

    package init(from decoder: any Decoder) throws {
        // By far the most entries of a log are of these two.
        if let entry = try Packed.onlyEntry(of: decoder), let name = CodingKeys(rawValue: entry.name), name != .remove,
            let content = try Packed.onlyEntry(of: entry.value)
        {
            let object = try StoreObject(from: content.value)
            self = name == .create ? .create(object) : .update(object)
            return
        }
        let container = try decoder.container(keyedBy: CodingKeys.self)
        if let created = try container.decodeIfPresent(Content<StoreObject>.self, forKey: .create) {
            self = .create(created.value)
        } else if let updated = try container.decodeIfPresent(Content<StoreObject>.self, forKey: .update) {
            self = .update(updated.value)
        } else if let removal = try container.decodeIfPresent(Removal.self, forKey: .remove) {
            self = .remove(removal.kind, removal.id)
        } else {
            throw unknownCase(StoreAction.self, decoder)
        }
    }

    package func encode(to encoder: any Encoder) throws {
        switch self {
        case .create(let object): try Store.encode(CodingKeys.create, object, to: encoder)
        case .update(let object): try Store.encode(CodingKeys.update, object, to: encoder)
        case .remove(let kind, let id):
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(Removal(kind: kind, id: id), forKey: .remove)
        }
    }
}
