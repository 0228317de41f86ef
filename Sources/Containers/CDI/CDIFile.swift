package import SwarmCore
import SwarmModel
import YAML

/// One specification file of the Container Device Interface.
package struct CDIFile: Sendable, Equatable {
    package static let maximumBytes: Int = YAMLLimits.fileBytesMax

    struct Device: Sendable, Equatable {
        let name: String
        let edits: ContainerEdits
    }

    package let path: String
    let kind: String
    /// Applied once if a container gets any of the file's devices.
    let shared: ContainerEdits
    let devices: [Device]

    /// JSON is YAML too. An error names the line.
    package init(_ bytes: [UInt8], path: String) throws(SwarmError) {
        let read: (document: Value?, duplicates: [YAMLProblem])
        do { read = try YAMLReader.read(bytes, file: path) } catch { throw error.position.invalid(error.message) }
        if let problem = read.duplicates.first { throw problem.position.invalid(problem.message) }
        guard let top = read.document else { throw Position(file: path).invalid("the file is empty") }
        try top.allow("cdiVersion", "kind", "annotations", "devices", "containerEdits")
        _ = try top.text("cdiVersion", "a version 0.x or 1.x") { $0.hasPrefix("0.") || $0.hasPrefix("1.") }
        self.path = path
        kind = try top.text("kind", "of the form vendor.com/class", where: DeviceClaim.isKind)
        shared = try ContainerEdits(top["containerEdits"])
        var names: Set<String> = []
        devices = try top.items("devices").map { device throws(SwarmError) in
            try device.allow("name", "annotations", "containerEdits")
            let name: String = try device.text("name", "letters, digits and -_.:", where: DeviceClaim.isName)
            guard names.insert(name).inserted else { throw device.position.invalid("device \(name) is defined twice") }
            let edits = try ContainerEdits(device["containerEdits"])
            guard edits != ContainerEdits() else { throw device.position.invalid("device \(name) has no edits") }
            return Device(name: name, edits: edits)
        }
        guard (1...DeviceClaim.maximumCount).contains(devices.count) else {
            throw top.keyPosition("devices").invalid("a file must have 1 to \(DeviceClaim.maximumCount) devices")
        }
    }

    /// The device nodes without which some of its devices cannot be given.
    package var requiredNodes: [String] { ([shared] + devices.map(\.edits)).flatMap(\.requiredNodes) }
}

extension ContainerEdits {
    private static let stages: [String] = [
        "prestart", "createRuntime", "createContainer", "startContainer", "poststart", "poststop",
    ]

    var requiredNodes: [String] { nodes.filter { $0.number == nil }.map(\.hostPath) }

    fileprivate init(_ value: Value?) throws(SwarmError) {
        self.init()
        guard let value, !value.isNull else { return }
        guard let entries = value.entries else { throw value.position.invalid("containerEdits must be a mapping") }
        unsupported = entries.filter { !$0.value.isNull && $0.value.list?.isEmpty != true }.map(\.key)
            .filter { !["env", "deviceNodes", "mounts", "hooks", "additionalGids"].contains($0) }
        environment = try value.variables()
        nodes = try value.items("deviceNodes").map(Self.node)
        mounts = try value.items("mounts").map { item throws(SwarmError) in
            try item.allow("hostPath", "containerPath", "type", "options")
            return Mount(
                hostPath: try item.text("hostPath", "a path") { !$0.isEmpty },
                containerPath: try item.path("containerPath"), type: item.optionalText("type"),
                options: try item.texts("options"))
        }
        hooks = try value.items("hooks").map { item throws(SwarmError) in
            try item.allow("hookName", "path", "args", "env", "timeout")
            let stages: String = "one of " + Self.stages.joined(separator: ", ")
            return Hook(
                stage: try item.text("hookName", stages) { Self.stages.contains($0) }, path: try item.path("path"),
                arguments: try item.texts("args"), environment: try item.variables(),
                timeoutSeconds: try item["timeout"]?.natural().flatMap { $0 > 0 ? $0 : nil })
        }
        // The specification has the group 0 ignored.
        for item in try value.items("additionalGids") {
            if let group = try item.natural(), group != 0 { groups.append(group) }
        }
    }

    private static func node(_ item: Value) throws(SwarmError) -> DeviceNode {
        try item.allow("path", "hostPath", "type", "major", "minor", "fileMode", "permissions", "uid", "gid")
        let path: String = try item.path("path")
        let (type, access): (String?, String) = (item.optionalText("type"), item.optionalText("permissions") ?? "rwm")
        guard ["b", "c", "u", "p"].contains(type ?? "c") else {
            throw item.keyPosition("type").invalid("type must be b, c, u or p")
        }
        guard access == "none" || access.allSatisfy({ "rwm".contains($0) }) else {
            throw item.keyPosition("permissions").invalid("permissions must be none, or some of r, w and m")
        }
        let (major, minor): (UInt32, UInt32) = (try item["major"]?.natural() ?? 0, try item["minor"]?.natural() ?? 0)
        let number = Number(type: type == "u" ? "c" : type ?? "", major: Int64(major), minor: Int64(minor))
        return DeviceNode(
            path: path, hostPath: item.optionalText("hostPath") ?? path,
            number: type == "p" || type != nil && major > 0 ? number : nil,
            fileMode: try item["fileMode"]?.natural().map { $0 & 0o7777 }, access: access == "none" ? "" : access,
            uid: try item["uid"]?.natural(), gid: try item["gid"]?.natural())
    }
}

extension Position {
    fileprivate func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, "\(self): \(reason)") }
}

extension Value {
    /// The name `01` is not the name `1`.
    private var written: String? { spelling ?? text }

    fileprivate func allow(_ keys: String...) throws(SwarmError) {
        guard let entries else { throw position.invalid("expected a mapping, not \(kindName)") }
        guard let unknown = entries.first(where: { !keys.contains($0.key) }) else { return }
        throw unknown.keyPosition.invalid("unknown key \(unknown.key.debugDescription)")
    }

    fileprivate func optionalText(_ key: String) -> String? { self[key]?.written.flatMap { $0.isEmpty ? nil : $0 } }

    fileprivate func text(_ key: String, _ expected: String, where isValid: (String) -> Bool) throws(SwarmError)
        -> String
    {
        guard let text = self[key]?.written, isValid(text) else {
            throw keyPosition(key).invalid("\(key) must be \(expected)")
        }
        return text
    }

    fileprivate func path(_ key: String) throws(SwarmError) -> String {
        try text(key, "an absolute path") { $0.hasPrefix("/") }
    }

    fileprivate func items(_ key: String) throws(SwarmError) -> [Value] {
        guard let value = self[key], !value.isNull else { return [] }
        guard let list = value.list else { throw value.position.invalid("\(key) must be a list") }
        return list
    }

    fileprivate func texts(_ key: String) throws(SwarmError) -> [String] {
        try items(key).map { item throws(SwarmError) in
            guard let text = item.written else { throw item.position.invalid("\(key) must be a list of strings") }
            return text
        }
    }

    fileprivate func variables() throws(SwarmError) -> [String] {
        let all: [String] = try texts("env")
        guard all.allSatisfy({ $0.contains("=") && !$0.hasPrefix("=") }) else {
            throw keyPosition("env").invalid("env must be a list of NAME=VALUE")
        }
        return all
    }

    fileprivate func natural() throws(SwarmError) -> UInt32? {
        guard !isNull else { return nil }
        guard let number = integer.flatMap({ UInt32(exactly: $0) }) else {
            throw position.invalid("expected a whole number from 0 to \(UInt32.max)")
        }
        return number
    }
}
