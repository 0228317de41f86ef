import SwarmCore
import SwarmModel

/// What a relative mount becomes. A mount's `x-swarmd: {as: …}` names it.
package enum MountChoice: String, Sendable, Encodable, CaseIterable {
    case files, volume, bind

    static let words: [String] = allCases.map(\.rawValue)

    var key: String { "`x-swarmd: {as: \(rawValue)}`" }
}

/// A path of the project's folder that services mount. All its mounts get the same choice, so that they share it.
struct ProjectSource: Sendable {
    struct Use: Sendable {
        /// The service's name in the swarm.
        var service: String
        var target: String
        var isReadOnly: Bool
        /// The service mounts a folder around the source, and no key names the source itself.
        var isImplied: Bool = false
    }

    let path: String
    /// From the project's directory, which is the same in every checkout.
    let relative: String
    var uses: [Use] = []
    var asked: MountChoice?
    /// A mount has `create_host_path: false`.
    var mustExist: Bool = false
    /// The place of its first mount.
    let position: Position
    let keyPath: String

    var name: String { FilePath.lastName(of: path) }
    var shown: String { relative == "." || relative.hasPrefix("..") ? relative : "./" + relative }
    /// A key that the user has written mounts it without `:ro`.
    var isWritable: Bool { uses.contains { !$0.isReadOnly && !$0.isImplied } }

    func error(_ message: String) -> Diagnostic { Diagnostic(.error, at: position, path: keyPath, message) }

    /// Whether a clean path lies below this one.
    func contains(_ other: String) -> Bool {
        other.utf8.dropFirst(path.utf8.count).first == UInt8(ascii: "/") && other.hasPrefix(path)
    }

    /// Whether a path on a node may be this source in another checkout.
    func isSame(asCheckoutOf other: String) -> Bool {
        let tail: String = relative.split(separator: "/").drop { $0 == ".." || $0 == "." }.joined(separator: "/")
        return other == path || !tail.isEmpty && other.hasSuffix("/" + tail)
    }

    /// The name of its config, secret or volume. A checksum tells paths apart that are spelled alike.
    func objectName(in stack: String) -> String {
        let letters: [UInt8] = relative.utf8.map { $0.isAlphanumeric || "._-".utf8.contains($0) ? $0 : 0x2d }
        let full: String = "\(stack)_project." + String(decoding: letters, as: UTF8.self).lowercased()
        // The versions of a config and the copies of a volume end with a dot and a number.
        let room: Int = StackVersions.nameBytesMax - 6
        let endsWell: Bool =
            letters.last?.isAlphanumeric == true && Int(relative.split(separator: ".").last ?? "") == nil
        if full == "\(stack)_project.\(relative)", full.utf8.count <= room, endsWell { return full }
        let sum: UInt32 = "\(stack)/\(relative)".utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return full.prefix(max(room - 9, stack.utf8.count + 1)) + "-" + Hexadecimal.encode(sum.bigEndianBytes)
    }
}

extension Project {
    /// The sources of the relative mounts, and of absolute ones with a choice, in the order of their paths.
    func sources(of specs: StackSpecs, errors: inout [Diagnostic]) -> [ProjectSource] {
        guard dialect != .docker else { return [] }
        let names = Dictionary(specs.services.map { ($0.key, $0.spec.name) }) { first, _ in first }
        var found: [String: ProjectSource] = [:]
        for service in (document["services"]?.entries ?? []).sorted(by: { $0.key < $1.key }) {
            for (index, mount) in (service.value["volumes"]?.list ?? []).enumerated() {
                let asked: MountChoice? = mount[OptionExtension.key]?["as"]?.string.flatMap(MountChoice.init)
                guard let name = names[service.key], mount["type"]?.string == "bind", let value = mount["source"],
                    let path = value.string.map(FilePath.clean), asked != nil || Self.isRelative(mount)
                else { continue }
                let fresh = ProjectSource(
                    path: path, relative: FilePath.relative(path, from: directory), position: value.position,
                    keyPath: "services.\(service.key).volumes.\(index)")
                var source: ProjectSource = found[path] ?? fresh
                if let asked, let other = source.asked, other != asked {
                    errors.append(
                        fresh.error(
                            "\(fresh.shown) is mounted as \(asked.rawValue) here, and as \(other.rawValue) elsewhere: "
                                + "its mounts share one choice, so keep one of the keys"))
                }
                source.asked = source.asked ?? asked
                if mount["bind"]?["create_host_path"]?.bool == false { source.mustExist = true }
                source.uses.append(
                    ProjectSource.Use(
                        service: name, target: mount["target"]?.string ?? "",
                        isReadOnly: mount["read_only"]?.bool == true))
                found[path] = source
            }
        }
        return found.values.sorted { $0.path < $1.path }
    }

    /// A template or a propagation means something only on a node.
    private static func isRelative(_ mount: Value) -> Bool {
        guard let written = mount["source"]?.spelling, !written.contains("{{") else { return false }
        return ["", "private", "rprivate"].contains(mount["bind"]?["propagation"]?.string ?? "")
    }
}
