package import SwarmCore

/// One item of `container.secret-env`: `VARIABLE=FILE`. A secret's file keeps its name from version to version.
package struct SecretVariable: Sendable, Equatable, LosslessStringConvertible {
    private static let label: String = ServiceOptionTable.prefix + "container.secret-env"
    /// Linux's limit for a variable with its name.
    private static let maximumBytes: Int = (128 << 10) - 1

    package let name: String
    private let file: String

    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[1].isEmpty, parts[0].first?.isNumber == false, parts[0].isAlphanumeric(or: "_.-")
        else { return nil }
        (name, file) = (String(parts[0]), String(parts[1]))
    }

    package var description: String { "\(name)=\(file)" }
    package var path: String { Self.path(of: file) }

    /// The container's secrets by ``path``.
    package static func secrets(in container: ContainerSpec?) -> [String: ObjectID] {
        let pairs: [(String, ObjectID)] = (container?.secrets ?? []).map {
            (path(of: $0.file?.name ?? $0.secretName), $0.secretID)
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// `NAME=VALUE`, without the final line feed that `echo` and editors add. No error quotes the value.
    package func entry(for content: [UInt8]) throws(SwarmError) -> String {
        let bytes: ArraySlice<UInt8> = content.dropLast(content.last == UInt8(ascii: "\n") ? 1 : 0)
        let subject: String = "the secret file \(file) cannot be the variable \(name)"
        guard !bytes.contains(0), let value = String(validating: bytes, as: UTF8.self) else {
            throw SwarmError(.invalidArgument, "\(subject): it is not text. Encode it, for example in base 64")
        }
        guard name.utf8.count + 1 + bytes.count <= Self.maximumBytes else {
            throw SwarmError(.invalidArgument, "\(subject): Linux limits a variable to 128 KiB. Read the file instead")
        }
        return "\(name)=\(value)"
    }

    static func problems(of spec: ServiceSpec) -> [String] {
        guard spec.labels?[label] != nil else { return [] }
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        let files: String = (container?.secrets ?? []).prefix(20).map { $0.file?.name ?? $0.secretName }
            .joined(separator: ", ")
        let known: [String: ObjectID] = secrets(in: container)
        var taken: Set<Substring> = Set((container?.env ?? []).map { $0.prefix { $0 != "=" } })
        return spec.options.containerSecretEnv.compactMap { variable in
            guard taken.insert(variable.name[...]).inserted else {
                return "\(label) cannot be used: the variable \(variable.name) is set twice. Remove one"
            }
            guard known[variable.path] == nil else { return nil }
            // The user may have written the value in place of its file.
            return "\(label) cannot be used: \(variable.name) names no secret file of the service. Add the secret"
                + (files.isEmpty ? "" : ", or use one of: \(files)")
        }
    }

    private static func path(of file: String) -> String { file.hasPrefix("/") ? file : "/run/secrets/" + file }
}
