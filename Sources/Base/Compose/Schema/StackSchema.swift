import SwarmCore

/// The JSON schema (draft-07) of stack files, for editors. It is generated from the shapes that the loader checks.
///
/// It describes one file before interpolation and merging. So every value may be null, every scalar may be a variable,
/// and a service needs no image.
package enum StackSchema {
    /// The name that the templates' first line refers to.
    package static let fileName: String = "stack.schema.json"

    package static let text: String = document.written(indent: 2) + "\n"

    static var document: JSONValue {
        var root: JSONValue = [
            "$schema": "http://json-schema.org/draft-07/schema#", "title": "swarmd stack file", "type": "object",
        ]
        for member in object(TopShape.object, "top").members where member.key != "type" {
            root[member.key] = member.value
        }
        root["definitions"] = JSONValue(SchemaNode.definitions + OptionSchema.definitions)
        return root
    }

    /// `scope` is the object's section in ``KeyDescriptions``. `ignored` describes the keys of an ignored object.
    static func object(_ shape: ObjectShape, _ scope: String, ignored: String? = nil) -> JSONValue {
        let rows: [Row] = shape.rows + addedRows[scope, default: []]
        let properties: [(String, JSONValue)] = rows.map { row in
            let description: String? =
                ignored ?? KeyDescriptions.text(scope, row.key) ?? row.meaningless.map(KeyDescriptions.ignored)
            let isIgnored: Bool = description?.hasPrefix(KeyDescriptions.ignoredPrefix) == true
            let inner: String = scope == "top" && row.key.hasSuffix("s") ? String(row.key.dropLast()) : row.key
            let node: JSONValue =
                refined("\(scope).\(row.key)") ?? schema(row.shape, inner, ignored: isIgnored ? description : nil)
            return (row.key, SchemaNode.described(node, description))
        }
        var node: JSONValue = SchemaNode.object(properties, required: shape.required)
        node["patternProperties"] = [scope == "deploy" ? "^x-(?!swarmd$)" : "^x-": [:]]
        // The loader only warns of an unknown key here. With this keyword, editors do the same.
        if shape.isOpenInDocker {
            node["additionalProperties"] = ["deprecationMessage": "swarmctl does not use this key."]
        }
        return node
    }

    /// Keys that the loader passes on unchecked, to `OptionExtension`, `ProjectSource` and `StackBuild`.
    private static let addedRows: [String: [Row]] = [
        "service": [.newer(OptionExtension.key, .anything)],
        "volumes": [
            .newer(OptionExtension.key, .object(ObjectShape([.newer("as", .choice(MountChoice.words))])))
        ],
        "build": [
            .newer("dockerfile_inline", .string), .newer("no_cache", .boolean), .newer("pull", .boolean),
            .newer("secrets", .fileReferences), .newer("x-swarmd-builder", .string),
        ],
    ]

    /// Values that a step after the loader checks further than their shape says.
    private static func refined(_ key: String) -> JSONValue? {
        switch key {
        case "service.x-swarmd": OptionSchema.extensionKey
        case "deploy.labels": OptionSchema.labels
        case "deploy.mode": SchemaNode.words(["replicated", "global", "replicated-job", "global-job"])
        case "deploy.endpoint_mode": SchemaNode.words(["vip", "dnsrr"], ignoresCase: true)
        case "update_config.failure_action": SchemaNode.words(["pause", "continue", "rollback"])
        case "rollback_config.failure_action": SchemaNode.words(["pause", "continue"], or: "^rollback$")
        case "restart_policy.condition": SchemaNode.words(["any", "on-failure", "none"])
        case "service.restart": SchemaNode.words(restartWords, or: "^(\(restartWords.joined(separator: "|"))):[0-9]+$")
        case "ports.mode": SchemaNode.words(["ingress", "host"], ignoresCase: true)
        case "ports.protocol": SchemaNode.words(["tcp", "udp", "sctp"], ignoresCase: true)
        case "volumes.type": SchemaNode.words(["volume", "bind", "tmpfs"], or: "^(npipe|cluster|image)$")
        case "bind.propagation": SchemaNode.words(["rprivate", "private", "rshared", "shared", "rslave", "slave"])
        case "bind.recursive":
            SchemaNode.suggesting(["enabled", "disabled", "writable", "readonly"], SchemaNode.scalar)
        case "service.gpus": SchemaNode.anyOf(SchemaNode.suggesting(["all"], SchemaNode.scalar), deviceRequests)
        case "reservations.devices": SchemaNode.anyOf(deviceRequests, object(deviceRequest, "devices"))
        default: nil
        }
    }

    private static let restartWords: [String] = ["no", "always", "on-failure", "unless-stopped"]
    private static let deviceRequest: ObjectShape = ObjectShape([
        .newer("driver", .string), .newer("count", .text), .newer("device_ids", .list(.text, isUnique: false)),
        .newer("capabilities", .list(.string, isUnique: false)), .newer("options", .anything),
    ])
    private static var deviceRequests: JSONValue { SchemaNode.list(object(deviceRequest, "devices")) }

    // Dispatch only, hence long.
    static func schema(_ shape: Shape, _ scope: String, ignored: String? = nil) -> JSONValue {
        typealias Node = SchemaNode
        func long(_ form: ObjectShape) -> JSONValue { object(form, scope, ignored: ignored) }
        func shortOr(_ form: ObjectShape) -> JSONValue { Node.anyOf(Node.scalar, long(form)) }
        switch shape {
        case .anything: return [:]
        case .string, .text, .cpus: return Node.scalar
        case .boolean, .literalBoolean: return Node.boolean
        case .integer, .publishedPort: return Node.integer
        case .number, .truncated: return Node.number
        case .duration: return Node.duration
        case .size, .fileMode: return Node.amount
        case .choice(let words): return Node.words(words.filter { !$0.isEmpty })
        case .orNull(let inner): return schema(inner, scope, ignored: ignored)
        case .list(let inner, _): return Node.list(schema(inner, scope, ignored: ignored))
        case .map(let inner, let rule): return Node.map(schema(inner, scope, ignored: ignored), rule)
        case .object(let form): return long(form)
        case .strings: return Node.strings
        case .words, .test: return Node.anyOf(["type": "string"], Node.list(Node.scalar))
        case .keyValues: return Node.anyOf(Node.map(Node.scalar), Node.list(Node.scalar))
        case .options: return Node.map(Node.scalar)
        case .hosts: return Node.anyOf(Node.list(Node.scalar), Node.map(Node.strings))
        case .expose: return Node.list(Node.scalar)
        case .device: return Node.anyOf(Node.scalar, ["type": "object"])
        case .ports: return Node.list(shortOr(FormShapes.port))
        case .mounts: return Node.list(Node.anyOf(["type": "string"], long(FormShapes.mount)))
        case .fileReferences: return Node.list(Node.anyOf(["type": "string"], long(FormShapes.fileReference)))
        case .attachments: return Node.anyOf(Node.list(Node.scalar), Node.map(long(FormShapes.attachment), .name))
        case .dependencies: return Node.anyOf(Node.list(Node.scalar), Node.map(long(FormShapes.dependency), .name))
        case .envFiles: return Node.oneOrList(shortOr(FormShapes.envFile))
        case .ulimits: return Node.map(Node.anyOf(Node.integer, long(FormShapes.ulimit)))
        case .external: return Node.anyOf(Node.boolean, long(FormShapes.fileExternal))
        case .build: return Node.anyOf(["type": "string"], long(FormShapes.build))
        case .extends: return Node.anyOf(["type": "string"], long(FormShapes.extends))
        case .includes: return Node.list(Node.anyOf(["type": "string"], long(FormShapes.include)))
        }
    }
}
