import BuildPlanning
import SwarmCore

/// The secrets under a service's `build` key.
extension Project {
    /// The keys of the top-level secrets that builds name.
    static func buildSecretKeys(in document: Value) -> Set<String> {
        secretKeys(of: (document["services"]?.entries ?? []).compactMap { $0.value["build"] })
    }

    /// These are not stored in the swarm, and need a value only for a build.
    var buildOnlySecretKeys: Set<String> {
        buildSecretKeys.subtracting(Self.secretKeys(of: (document["services"]?.entries ?? []).map(\.value)))
    }

    private static func secretKeys(of users: [Value]) -> Set<String> {
        Set(users.flatMap { $0["secrets"]?.list ?? [] }.compactMap { $0["source"]?.string })
    }

    /// As in Docker Compose, a secret's ID is its `target`, or else its `source`.
    func addSecrets(
        _ references: Value?, to build: inout StackBuild, from files: any StackFiles,
        _ variableBytes: (String, String) -> [UInt8], _ findings: inout Findings
    ) {
        let path = "services.\(build.service).build.secrets"
        // A later file's entry replaces an earlier one's.
        for (index, item) in (references?.list ?? []).enumerated().reversed() {
            let key = item["source"]?.string ?? ""
            let id = item["target"]?.string.flatMap { $0.isEmpty ? nil : $0 } ?? key
            guard build.options.secrets.values[id] == nil else { continue }
            for name in ["uid", "gid", "mode"] where item[name] != nil {
                findings.warn(
                    .buildSecretKey, at: item.keyPosition(name), path: "\(path).\(index).\(name)",
                    "has no effect: set it in the Dockerfile's RUN --mount")
            }
            do throws(SwarmError) {
                try build.options.secrets.set(id, to: content(ofSecret: key, from: files, variableBytes))
                build.secretFiles[id] = document["secrets"]?[key]?["file"]?.string
            } catch {
                findings.error(at: item.position, path: "\(path).\(index)", error.description)
            }
        }
        if build.options.builderImage != nil, let first = references?.list?.first {
            findings.error(at: first.position, path: path, "a builder image cannot use secrets: write a Dockerfile")
        }
    }

    private func content(
        ofSecret key: String, from files: any StackFiles, _ variableBytes: (String, String) -> [UInt8]
    ) throws(SwarmError) -> [UInt8] {
        guard let secret = document["secrets"]?[key] else {
            throw SwarmError(.notFound, "undefined secret \"\(key)\"")
        }
        if secret["external"]?.bool != true {
            if let file = secret["file"]?.string { return try files.read(file, atMost: BuildSecrets.maximumBytes) }
            if let text = secret["content"] { return Array((text.string ?? "").utf8) }
            if let name = secret["environment"]?.string {
                guard let text = variables[name] else {
                    throw SwarmError(.notFound, "the variable \(name) of secret \"\(key)\" is not set")
                }
                return variableBytes(name, text)
            }
        }
        throw SwarmError(
            .invalidArgument,
            "a build cannot use secret \"\(key)\", because the value of an external secret, or of one with a driver, "
                + "cannot be read. Give it `file` or `environment`")
    }
}
