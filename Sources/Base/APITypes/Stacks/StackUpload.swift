package import SwarmCore

/// The body of a request to check, plan, deploy or roll back a stack.
package struct StackUpload: Sendable, Codable {
    package static let mainFile: String = "stack.yml"
    /// The loader's limit for all files together fits, in Base64.
    package static let maximumBytes: Int = 24 << 20
    /// Of files, and of variables.
    package static let maximumCount: Int = 1000

    package struct Registry: Sendable, Codable {
        package var server: String
        package var username: String
        package var password: String

        enum CodingKeys: String, CodingKey {
            case server = "Server", username = "Username", password = "Password"
        }
    }

    /// In Base64, by relative path. Null stands for the stored content.
    package var files: [String: String?]?
    /// Null stands for the stored value.
    package var variables: [String: String?]?
    package var build: Bool?
    package var prune: Bool?
    package var registry: Registry?
    /// To roll back to.
    package var revision: Int?
    /// The deployment that the author has started from.
    package var base: String?
    /// The state of the stack for which the author has seen the plan.
    package var fingerprint: String?
    /// Whether the author has accepted the harm to data that the plan has shown.
    package var acceptsDataLoss: Bool?

    enum CodingKeys: String, CodingKey {
        case files = "Files", variables = "Variables", build = "Build", prune = "Prune", registry = "Registry",
            revision = "Revision", base = "Base", fingerprint = "Fingerprint", acceptsDataLoss = "AcceptDataLoss"
    }

    /// Fills in what the request leaves to the stored source.
    package func completed(from stored: StoredSource?) throws(SwarmError) -> StoredSource {
        func fill(
            _ given: [String: String?], _ known: [String: String]?, _ kind: String
        ) throws(SwarmError) -> [String: String] {
            guard given.count <= Self.maximumCount else {
                throw SwarmError(.invalidArgument, "at most \(Self.maximumCount) \(kind)s can be sent: use swarmctl")
            }
            var result: [String: String] = [:]
            for (name, value) in given {
                guard let value = value ?? known?[name] else {
                    throw SwarmError(
                        .invalidArgument, "the \(kind) \(name.debugDescription) is not stored: add it again")
                }
                result[name] = value
            }
            return result
        }
        var source = StoredSource()
        source.files = try fill(files ?? [:], stored?.files, "file")
        source.variables = try fill(variables ?? [:], stored?.variables, "variable")
        source.hiddenFiles = (stored?.hiddenFiles ?? []).filter { files?[$0] == .some(nil) }
        (source.build, source.prune) = (build == true, prune == true)
        guard source.files[Self.mainFile] != nil else {
            throw SwarmError(.invalidArgument, "there is no stack file: send it as \(Self.mainFile) in Files")
        }
        for path in source.files.keys {
            let parts = path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            guard path.utf8.count <= 1024, !path.utf8.contains(0),
                !parts.contains(where: { ["", ".", ".."].contains(Substring($0)) })
            else {
                throw SwarmError(
                    .invalidArgument,
                    "invalid file name \(path.prefix(100).debugDescription): use a relative path such as conf/app.ini")
            }
        }
        return source
    }
}
