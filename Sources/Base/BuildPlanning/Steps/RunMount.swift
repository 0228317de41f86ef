import SwarmCore
import SwarmModel

/// One `RUN --mount`.
package struct RunMount: Sendable, Encodable {
    package enum Kind: String, Sendable, Encodable { case bind, cache, tmpfs, secret, ssh }

    /// `from` is left out, so that moving a stage keeps the cache.
    private enum CodingKeys: CodingKey {
        case kind, id, source, target, isWritable, variable, mode, uid, gid, sizeBytes
    }

    private static let aliases: [String: String] = [
        "src": "source", "dst": "target", "destination": "target", "readonly": "ro", "readwrite": "rw",
    ]
    /// The options that only some kinds take.
    private static let kinds: [String: Set<Kind>] = [
        "required": [.secret, .ssh], "size": [.tmpfs], "sharing": [.cache], "env": [.secret],
        "mode": [.cache, .secret, .ssh], "uid": [.cache, .secret, .ssh], "gid": [.cache, .secret, .ssh],
        "from": [.bind, .cache],
    ]

    package private(set) var kind: Kind = .bind
    /// Of a cache or a secret.
    package private(set) var id: String = ""
    /// Nil for the context, or for a cache that starts empty.
    package private(set) var from: BuildPlan.Source?
    package private(set) var source: String = ""
    /// Absolute. Empty for a secret that is only a variable.
    package private(set) var target: String = ""
    package private(set) var isWritable: Bool = false
    package private(set) var isRequired: Bool = false
    /// The variable that gets a secret.
    package private(set) var variable: String?
    package private(set) var mode: UInt32?
    package private(set) var uid: UInt32?
    package private(set) var gid: UInt32?
    package private(set) var sizeBytes: Int64?
    private(set) var pointsOutside: Bool = false

    /// The `from=` of a flag's value, as written.
    static func from(_ text: String) -> String? { options(text).last { $0.name == "from" }?.value }

    init(_ text: String, in stage: StageReader) throws(SwarmError) {
        let options = Self.options(text)
        if let type = try options.last(where: { $0.name == "type" })?.value.map(stage.expansion.expand) {
            guard let kind = Kind(rawValue: type.lowercased()) else {
                throw .invalid("unknown mount type \(type.debugDescription): use bind, cache, tmpfs, secret or ssh")
            }
            self.kind = kind
        }
        isWritable = kind == .cache || kind == .tmpfs
        for (name, value) in options {
            guard Self.kinds[name]?.contains(kind) ?? true else { throw .invalid("a \(kind) mount takes no \(name)") }
            guard value != nil || ["ro", "rw", "required"].contains(name) else {
                throw .invalid("write the mount option \(name.debugDescription) as NAME=VALUE")
            }
            try set(name, stage.expansion.expand(value ?? "true"))
        }
        from = try stage.source(Self.from(text))
        if kind == .secret { try nameSecret() }
        if kind == .cache, id.isEmpty { id = ContainerPath.normalized(target) }
        pointsOutside = source.split(separator: "/").first { $0 != "." } == ".."
        source = ContainerPath.normalized(source)
        guard kind != .ssh else {
            if isRequired { throw .invalid("an ssh agent cannot be forwarded: pass a key or a token as a secret") }
            return
        }
        guard kind != .secret || !target.isEmpty else { return }
        target = stage.absolute(target)
        guard target != "/" else { throw .invalid("a mount needs a target other than /") }
    }

    private mutating func set(_ name: String, _ value: String) throws(SwarmError) {
        func number(radix: Int, below limit: UInt32) throws(SwarmError) -> UInt32 {
            guard let number = UInt32(value, radix: radix), number < limit else {
                throw .invalid("the mount's \(name) must be \(radix == 8 ? "an octal" : "a") number")
            }
            return number
        }
        switch name {
        case "type", "from": break
        case "id": id = value
        case "source": source = value
        case "target": target = value
        case "env": variable = value
        case "ro": isWritable = try !value.boolean(name)
        case "rw": isWritable = try value.boolean(name)
        case "required": isRequired = try value.boolean(name)
        case "size": sizeBytes = try ByteCount.flag.parse(value)
        case "mode": mode = try number(radix: 8, below: 0o10000)
        case "uid": uid = try number(radix: 10, below: .max)
        case "gid": gid = try number(radix: 10, below: .max)
        // Builds that share a cache take turns, so all three mean the same.
        case "sharing":
            guard ["shared", "private", "locked"].contains(value.lowercased()) else {
                throw .invalid("sharing must be shared, private or locked")
            }
        default: throw .invalid("unknown mount option \(name.debugDescription)")
        }
    }

    private mutating func nameSecret() throws(SwarmError) {
        guard id.isEmpty || source.isEmpty else { throw .invalid("give a secret mount id or source, not both") }
        if id.isEmpty { id = source.isEmpty ? target.lastComponent : source }
        guard !id.isEmpty else { throw .invalid("a secret mount needs an id") }
        if variable == "" { variable = id }
        if target.isEmpty, variable == nil { target = "/run/secrets/" + id.lastComponent }
        source = ""
    }

    /// The value is a line of CSV: a field in double quotes may contain commas.
    private static func options(_ text: String) -> [(name: String, value: String?)] {
        var (fields, isQuoted): ([[Unicode.Scalar]], Bool) = ([[]], false)
        for scalar in text.unicodeScalars {
            if scalar == "\"" {
                isQuoted.toggle()
            } else if scalar == ",", !isQuoted {
                fields.append([])
            } else {
                fields[fields.count - 1].append(scalar)
            }
        }
        return fields.filter { !$0.isEmpty }.map(\.string.assignment).map { name, value in
            (aliases[name.lowercased()] ?? name.lowercased(), value)
        }
    }
}
