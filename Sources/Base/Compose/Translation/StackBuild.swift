package import BuildPlanning
import SwarmCore

/// How to build one service's image, from its `build` key.
package struct StackBuild: Sendable, Equatable {
    /// The file's name for the service.
    package var service: String
    /// A git address, or a folder that is absolute or relative to the project's directory.
    package var context: String
    package var inlineDockerfile: String?
    /// A size as written, such as `128m`.
    package var sharedMemory: String?
    /// The files that its secrets were read from, by ID.
    package var secretFiles: [String: String] = [:]
    /// The files of the stack's secrets and variables.
    package var privateFiles: Set<String> = []
    package var options = BuildOptions()

    static let supported: Set = [
        "context", "dockerfile", "dockerfile_inline", "args", "target", "labels", "no_cache", "pull", "network",
        "extra_hosts", "shm_size", "secrets", "x-swarmd-builder",
    ]
    /// Without these the result would be wrong. Other keys only get a warning.
    private static let refused: Set = ["ssh", "additional_contexts", "privileged", "entitlements"]

    fileprivate init(_ service: String, _ build: Value, _ variables: [String: String], _ findings: inout Findings) {
        let path = "services.\(service).build"
        self.service = service
        context = build["context"]?.string ?? "."
        inlineDockerfile = build["dockerfile_inline"]?.string
        options.dockerfile = build["dockerfile"]?.string ?? options.dockerfile
        (options.target, options.builderImage) = (build["target"]?.string, build["x-swarmd-builder"]?.string)
        for entry in build["args"]?.entries ?? [] {
            options.arguments[entry.key] = entry.value.text ?? variables[entry.key]
        }
        for entry in build["labels"]?.entries ?? [] { options.labels[entry.key] = entry.value.text ?? "" }
        func isOn(_ key: String) -> Bool { build[key]?.bool == true || build[key]?.string == "true" }
        (options.usesCache, options.pulls) = (!isOn("no_cache"), isOn("pull"))
        options.extraHosts = (build["extra_hosts"]?.list ?? []).compactMap(\.string)
        sharedMemory = build["shm_size"]?.text
        do { options.network = try BuildOptions.network(named: build["network"]?.string ?? "") } catch {
            findings.error(at: build.keyPosition("network"), path: path + ".network", error.message)
        }
        if ["dockerfile", "dockerfile_inline", "x-swarmd-builder"].count(where: { build[$0] != nil }) > 1 {
            findings.error(
                at: build.position, path: path, "give only one of dockerfile, dockerfile_inline and x-swarmd-builder")
        }
        for entry in build.entries ?? [] where !Self.supported.contains(entry.key) {
            if Self.refused.contains(entry.key) {
                findings.error(
                    at: entry.keyPosition, path: "\(path).\(entry.key)", "is not supported by swarmd's builder")
            } else if !entry.key.hasPrefix("x-") || entry.key.hasPrefix("x-swarmd") {
                findings.warn(
                    .buildKey, at: entry.keyPosition, path: "\(path).\(entry.key)", "has no effect in swarmd's builder")
            }
        }
    }
}

extension Project {
    /// Returns the services' builds, and names the image `STACK_SERVICE` where a service that is built names none.
    ///
    /// The builds store their images by digest only, so that planning moves no tag.
    /// `variableBytes` gets the name and the text of a variable that holds a secret.
    package mutating func takeBuilds(
        stack: String, from files: any StackFiles = FilesInMemory(),
        variableBytes: (String, String) -> [UInt8] = { Array($1.utf8) }
    ) -> (builds: [StackBuild], warnings: [Diagnostic]) {
        var (builds, findings): ([StackBuild], Findings) = ([], Findings())
        var services = EntryTable(document["services"])
        let (networks, privateFiles) = (EntryTable(document["networks"]), privateFiles)
        for var entry in services.entries.sorted(by: { $0.key < $1.key }) {
            guard let value = entry.value["build"], value.entries != nil else { continue }
            let given = entry.value["image"]?.string ?? ""
            let image = given.isEmpty ? "\(stack)_\(entry.key)".lowercased() : given
            if given.isEmpty {
                entry.value["image"] = Value(.string(image), at: value.position)
                services.set(entry)
            }
            if image.contains("@") {
                findings.error(
                    at: entry.value.keyPosition("image"), path: "services.\(entry.key).image",
                    "an image that is built cannot name a digest")
            }
            var build = StackBuild(entry.key, value, variables, &findings)
            (build.options.names, build.options.stack, build.options.movesTags) = ([image], stack, false)
            if case .named(let key) = build.options.network, let network = networks[key] {
                build.options.network = .named(network["name"]?.string ?? "\(stack)_\(key)")
            }
            build.privateFiles = privateFiles
            addSecrets(value["secrets"], to: &build, from: files, variableBytes, &findings)
            builds.append(build)
        }
        document["services"]?.content = .map(services.entries)
        errors += findings.errors
        return (builds, findings.warnings)
    }
}

extension Diagnostic {
    /// Whether this says that a `build` key is ignored, which is untrue with `--build`.
    package var isAboutUnusedBuild: Bool { kind == .unusedBuild }
}
