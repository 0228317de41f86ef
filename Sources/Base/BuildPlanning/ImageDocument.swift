package import SwarmCore
import SwarmModel

/// An image's configuration file. As in BuildKit, only the members of the image specification and Docker's are kept.
package struct ImageDocument: Sendable {
    private static let rootMembers: Set<String> = [
        "architecture", "author", "created", "os", "os.features", "os.version", "variant",
    ]
    private static let plainSettings: Set<String> = [
        "ArgsEscaped", "Cmd", "Entrypoint", "Healthcheck", "Shell", "StopSignal", "User", "WorkingDir",
    ]

    /// What one instruction added to the image.
    package struct Change: Sendable {
        var text: String
        var time: String?
        var hasLayer: Bool

        package init(_ text: String, time: String?, hasLayer: Bool) {
            (self.text, self.time, self.hasLayer) = (text, time, hasLayer)
        }
    }

    var root: [String: JSONValue] = [:]
    /// The members of `config` that have no property here.
    var settings: [String: JSONValue] = [:]
    var environment: [String] = []
    package internal(set) var labels: [String: String] = [:]
    var ports: Set<String> = []
    var volumes: Set<String> = []
    var triggers: [String] = []
    package private(set) var diffIDs: [String] = []
    private var history: [JSONValue] = []

    /// The image `scratch`.
    package init(architecture: String) {
        (root, settings) = (["architecture": .string(architecture), "os": "linux"], ["WorkingDir": "/"])
    }

    package init(_ bytes: [UInt8]) throws(SwarmError) {
        guard let file = try? JSONValue(parsing: bytes) else {
            throw .invalid("the image's configuration is not valid JSON")
        }
        let config = file["config"] ?? .null
        for member in file.members where Self.rootMembers.contains(member.key) { root[member.key] = member.value }
        for member in config.members where Self.plainSettings.contains(member.key) {
            settings[member.key] = member.value
        }
        for member in config["Labels"]?.members ?? [] { labels[member.key] = member.value.text }
        (environment, triggers) = (config["Env"].strings, config["OnBuild"].strings)
        ports = Set(config["ExposedPorts"]?.members.map(\.key) ?? [])
        volumes = Set(config["Volumes"]?.members.map(\.key) ?? [])
        (diffIDs, history) = (file["rootfs"]?["diff_ids"].strings ?? [], file["history"]?.elements ?? [])
    }

    package var user: String { settings["User"]?.text ?? "" }
    package var created: String? { root["created"]?.text }
    var directory: String { settings["WorkingDir"]?.text ?? "" }
    var shell: [String] { settings["Shell"].strings.isEmpty ? ["/bin/sh", "-c"] : settings["Shell"].strings }

    /// What a stage pays for starting from a copy of this. It has each variable twice.
    var copiedBytes: Int {
        environment.reduce(labels.count + ports.count + volumes.count) {
            $0 + ExpansionBudget.itemBytes + 2 * $1.utf8.count
        }
    }

    /// Gives the image its layers, and the history of those that its base did not have.
    package mutating func record(_ changes: [Change], diffIDs all: [String]) {
        // Other tools refuse a history that names more or fewer layers than there are.
        let described = history.count { $0["empty_layer"]?.isTrue != true }
        if described != diffIDs.count { history = diffIDs.map { _ in [:] } }
        for change in changes {
            if let time = change.time { root["created"] = .string(time) }
            history.append(
                Self.object([
                    "created": root["created"], "created_by": .string(change.text),
                    "empty_layer": .bool(!change.hasLayer),
                ]))
        }
        diffIDs = all
    }

    package mutating func markBuilt(for stack: String?, adding added: [String: String]) {
        labels.merge(added) { $1 }
        (labels[ImageRule.builtLabel], labels[ImageRule.stackLabel]) = ("true", stack)
    }

    /// The same configuration always gives the same bytes.
    package var encoded: [UInt8] {
        func keys(_ names: Set<String>) -> JSONValue { .object(names.map { JSONMember($0, [:]) }) }
        var (file, config): ([String: JSONValue?], [String: JSONValue?]) = (root, settings)
        (config["Env"], config["OnBuild"]) = (JSONValue(environment), JSONValue(triggers))
        (config["ExposedPorts"], config["Volumes"]) = (keys(ports), keys(volumes))
        config["Labels"] = JSONValue(sorted: labels.mapValues(JSONValue.string))
        (file["history"], file["rootfs"]) = (.array(history), ["type": "layers", "diff_ids": JSONValue(diffIDs)])
        var whole = Self.object(file)
        whole["config"] = Self.object(config)
        return Array(whole.sortedByKey.compact.utf8)
    }

    /// Leaves out empty members, as Go does.
    static func object(_ members: [String: JSONValue?]) -> JSONValue {
        let empty: [JSONValue] = [.null, "", 0, false, [], [:]]
        return JSONValue(sorted: members.compactMapValues { $0.flatMap { empty.contains($0) ? nil : $0 } })
    }
}

extension JSONValue {
    init(_ strings: [String]) { self = .array(strings.map(JSONValue.string)) }
}

extension JSONValue? {
    fileprivate var strings: [String] { self?.elements.compactMap(\.text) ?? [] }
}
