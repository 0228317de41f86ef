import BuildPlanning
import FoundationEssentials
import SwarmCore

/// An image's configuration file. Changes keep the members that this code does not know.
struct ImageDocument: Sendable {
    /// Marks an image that was built in the swarm.
    static let builtLabel = "com.swarmd.built"

    private var root: JSON

    init(_ bytes: [UInt8]) throws(SwarmError) {
        do { root = try JSONDecoder().decode(JSON.self, from: Data(bytes)) } catch {
            throw SwarmError(.invalidArgument, "the image's configuration is not valid JSON")
        }
    }

    var user: String { root["config"]["User"].string ?? "" }
    var shell: [String] { root["config"]["Shell"].strings }
    var triggers: [String] { root["config"]["OnBuild"].strings }
    var diffIDs: [String] { root["rootfs"]["diff_ids"].strings }

    private(set) var labels: [String: String] {
        get { root["config"]["Labels"].members.compactMapValues(\.string) }
        set { root["config"]["Labels"] = .object(newValue.mapValues(JSON.string)) }
    }

    /// The same configuration always gives the same bytes.
    func encoded() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(root))
    }

    /// Prepares a base image for buildah: see `BuildahFile.volumeLabel`.
    mutating func hideVolumes() {
        for (index, path) in root["config"]["Volumes"].members.keys.sorted().enumerated() {
            labels[BuildahFile.volumeLabel + "base-\(index)"] = path
        }
        root["config"]["Volumes"] = .null
    }

    /// Turns buildah's result into the image that the Dockerfile describes.
    mutating func finish(adding added: [String: String]) {
        var volumes = root["config"]["Volumes"].members
        for (key, path) in labels where key.hasPrefix(BuildahFile.volumeLabel) { volumes[path] = .object([:]) }
        root["config"]["Volumes"] = volumes.isEmpty ? .null : .object(volumes)
        let cacheKeys = [BuildahFile.mountLabel, BuildahFile.argumentLabel]
        labels = labels.filter { !$0.key.hasPrefix(BuildahFile.volumeLabel) && !cacheKeys.contains($0.key) }
            .merging(added) { $1 }.merging([Self.builtLabel: "true"]) { $1 }
        // These describe buildah's own store, and differ between equal builds.
        for key in ["parent", "container", "container_config"] { root[key] = .null }
        root["config"]["Hostname"] = .null
    }
}

private enum JSON: Codable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    case number(Double)
    case string(String)
    case array([JSON])
    case object([String: JSON])

    var string: String? { if case .string(let text) = self { text } else { nil } }
    var strings: [String] { if case .array(let items) = self { items.compactMap(\.string) } else { [] } }
    var members: [String: JSON] { if case .object(let members) = self { members } else { [:] } }

    /// Setting null removes the member.
    subscript(key: String) -> JSON {
        get { members[key] ?? .null }
        set {
            var members = members
            if case .null = newValue { members[key] = nil } else { members[key] = newValue }
            self = .object(members)
        }
    }

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if let text = try? value.decode(String.self) {
            self = .string(text)
        } else if let flag = try? value.decode(Bool.self) {
            self = .bool(flag)
        } else if let integer = try? value.decode(Int64.self) {
            self = .integer(integer)
        } else if let number = try? value.decode(Double.self) {
            self = .number(number)
        } else if let items = try? value.decode([JSON].self) {
            self = .array(items)
        } else {
            self = .object(try value.decode([String: JSON].self))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .null: try value.encodeNil()
        case .bool(let flag): try value.encode(flag)
        case .integer(let integer): try value.encode(integer)
        case .number(let number): try value.encode(number)
        case .string(let text): try value.encode(text)
        case .array(let items): try value.encode(items)
        case .object(let members): try value.encode(members)
        }
    }
}
