import BuildPlanning
import Glibc
import SwarmCore

/// One `--secret` of a build, with the keys and fallbacks of buildx.
struct SecretFlag: Equatable {
    enum Source: Equatable {
        case file(String)
        case variable(String)
    }

    let id: String
    let source: Source

    init(_ text: String, environment: [String: String]) throws(SwarmError) {
        func invalid(_ reason: String) -> SwarmError {
            SwarmError(.invalidArgument, "invalid --secret: \(reason). Write id=ID,src=FILE or id=ID,env=VARIABLE")
        }
        guard let list = try? CommaFields.parse(text) else { throw invalid("it is empty or has a stray quote") }
        var fields: [String: String] = [:]
        for field in list {
            // No value is quoted, in case it is the secret itself.
            guard case (let name, let value?) = field.keyAndValue else { throw invalid("a field is not KEY=VALUE") }
            let key = name.lowercased() == "source" ? "src" : name.lowercased()
            guard ["id", "type", "src", "env"].contains(key) else { throw invalid("unknown key \(name)") }
            guard key != "type" || ["file", "env"].contains(value) else { throw invalid("type must be file or env") }
            fields[key] = value.isEmpty ? nil : value
        }
        guard let id = fields["id"] else { throw invalid("it has no id") }
        self.id = id
        if let name = fields["env"] ?? (fields["type"] == "env" ? fields["src"] : nil) {
            source = .variable(name)
        } else {
            source = fields["src"].map(Source.file) ?? (environment[id] != nil ? .variable(id) : .file(id))
        }
    }

    /// Reads the value into the build.
    func add(to build: inout BuildClient, environment: [String: String]) throws(SwarmError) {
        let value: [UInt8]
        switch source {
        case .variable(let name):
            if environment[name] == nil {
                build.warnings.append("build secret \(id) is empty, because the variable \(name) is not set")
            }
            value = Self.bytes(of: name, decodedAs: environment[name] ?? "")
        case .file(let path):
            // As in buildx, `-` is a file's name.
            do { value = try TextFile.bytes(path == "-" ? "./-" : path) } catch {
                let other = path == id ? ", and no variable \(id) is set" : ""
                throw SwarmError(error.code, "cannot read build secret \(id): \(error.message)\(other)")
            }
            build.secretFiles[id] = path
        }
        try build.options.secrets.set(id, to: value)
    }

    /// A variable's own bytes. Its text has lost those that are not UTF-8.
    static func bytes(of variable: String, decodedAs text: String) -> [UInt8] {
        guard let raw = unsafe getenv(variable), unsafe String(cString: raw) == text else { return Array(text.utf8) }
        return unsafe Array(UnsafeRawBufferPointer(start: raw, count: strlen(raw)))
    }
}
