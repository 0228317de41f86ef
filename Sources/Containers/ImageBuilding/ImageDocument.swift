import BuildPlanning
import FoundationEssentials
import SwarmCore

/// An image's configuration file. Changes keep the members that this code does not know.
struct ImageDocument: Sendable {
    /// Marks an image that was built in the swarm.
    static let builtLabel = "com.swarmd.built"

    private var root: JSONValue

    init(_ bytes: [UInt8]) throws(SwarmError) {
        do { root = try JSONDecoder().decode(JSONValue.self, from: Data(bytes)) } catch {
            throw SwarmError(.invalidArgument, "the image's configuration is not valid JSON")
        }
    }

    var user: String { root[field: "config"][field: "User"].text ?? "" }
    var shell: [String] { root[field: "config"][field: "Shell"].strings }
    var triggers: [String] { root[field: "config"][field: "OnBuild"].strings }
    var diffIDs: [String] { root[field: "rootfs"][field: "diff_ids"].strings }

    private(set) var labels: [String: String] {
        get { root[field: "config"][field: "Labels"].map.compactMapValues(\.text) }
        set { root[field: "config"][field: "Labels"] = JSONValue(sorted: newValue.mapValues(JSONValue.string)) }
    }

    /// The same configuration always gives the same bytes.
    func encoded() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(root))
    }

    /// Prepares a base image for buildah: see `BuildahFile.volumeLabel`.
    mutating func hideVolumes() {
        for (index, path) in root[field: "config"][field: "Volumes"].map.keys.sorted().enumerated() {
            labels[BuildahFile.volumeLabel + "base-\(index)"] = path
        }
        root[field: "config"][field: "Volumes"] = .null
    }

    /// Turns buildah's result into the image that the Dockerfile describes.
    mutating func finish(adding added: [String: String]) {
        var volumes = root[field: "config"][field: "Volumes"].map
        for (key, path) in labels where key.hasPrefix(BuildahFile.volumeLabel) { volumes[path] = [:] }
        root[field: "config"][field: "Volumes"] = volumes.isEmpty ? .null : JSONValue(sorted: volumes)
        let cacheKeys = [BuildahFile.mountLabel, BuildahFile.argumentLabel]
        labels = labels.filter { !$0.key.hasPrefix(BuildahFile.volumeLabel) && !cacheKeys.contains($0.key) }
            .merging(added) { $1 }.merging([Self.builtLabel: "true"]) { $1 }
        // These describe buildah's own store, and differ between equal builds.
        for key in ["parent", "container", "container_config"] { root[key] = nil }
        root[field: "config"][field: "Hostname"] = .null
    }
}

extension JSONValue {
    /// Null stands for a missing member, so that paths can be read and set. Setting it removes the member.
    fileprivate subscript(field key: String) -> JSONValue {
        get { self[key] ?? .null }
        set { self[key] = newValue == .null ? nil : newValue }
    }

    fileprivate var strings: [String] { elements.compactMap(\.text) }
    fileprivate var map: [String: JSONValue] { Dictionary(members.map { ($0.key, $0.value) }) { $1 } }
}
