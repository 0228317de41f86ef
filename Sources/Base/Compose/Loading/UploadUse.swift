import BuildPlanning
import SwarmCore

/// Which of the uploaded files and variables a project uses. Files have their relative paths.
package struct UploadUse {
    private static let namedMax: Int = 10
    /// In the order in which Compose looks for them. The dashboard's `stack-draft.js` has the same list.
    private static let overrideNames: [String] = ["stack", "compose", "docker-compose"].flatMap {
        [$0 + ".override.yml", $0 + ".override.yaml"]
    }

    /// The files that hold variables or the content of secrets.
    package let secretFiles: Set<String>
    private let uploaded: Set<String>
    /// The files that the stack's files name.
    private let named: Set<String>
    /// The files in a build's context, or below a relative mount.
    private var carried: Set<String> = []
    private var dockerfiles: Set<String> = []
    private var usedVariables: Set<String>

    /// The files that are known to be stack files, configs or Dockerfiles, and nothing else. The rest of a build's
    /// context may hold anything, such as a key.
    package var plainFiles: Set<String> { named.union(uploaded.intersection(dockerfiles)).subtracting(secretFiles) }

    /// The file that is merged over the stack file, if the upload has one.
    package static func overrideFile(in upload: UploadedFiles) -> String? {
        overrideNames.first { upload.files[$0] != nil }
    }

    package init(of upload: UploadedFiles, by project: Project) {
        let objects = ["configs", "secrets"].flatMap { project.document[$0]?.entries ?? [] }
        let paths: Set<String> = project.pathsRead.union(objects.compactMap { $0.value["file"]?.string })
        uploaded = Set(upload.files.keys)
        named = uploaded.intersection(paths.map(UploadedFiles.name))
        secretFiles = Set(upload.secretFiles(of: project) + project.variableFiles.map(UploadedFiles.name))
        usedVariables = project.usedVariables.union(project.askedVariables.keys)
        var mounted: Set<String> = []
        for service in project.document["services"]?.entries ?? [] {
            let arguments = service.value["build"]?["args"]?.entries ?? []
            usedVariables.formUnion(arguments.filter { $0.value.isNull }.map(\.key))
            let sources: [Value] = (service.value["volumes"]?.list ?? []).compactMap { $0["source"] }
            mounted.formUnion(sources.filter { $0.spelling != nil }.compactMap(\.string).map(UploadedFiles.name))
        }
        carried = uploaded.filter { file in
            mounted.contains("") || mounted.contains(file)
                || file.indices.contains { file[$0] == "/" && mounted.contains(String(file[..<$0])) }
        }
    }

    package mutating func add(_ builds: [StackBuild]) {
        for build in builds {
            let (folder, dockerfile): (String, String) = (
                UploadedFiles.name(of: build.context), build.options.dockerfile
            )
            let path: String = UploadedFiles.name(
                of: dockerfile.hasPrefix("/") ? dockerfile : build.context + "/" + dockerfile)
            dockerfiles.insert(path)
            carried.formUnion(
                uploaded.filter {
                    folder.isEmpty || $0.hasPrefix(folder + "/") || $0 == path || $0 == path + ".dockerignore"
                })
        }
    }

    /// Names what has no effect. This is reliable only for a project without errors.
    package func warnings(variables: Set<String>) -> [String] {
        let unnamed: Set<String> = uploaded.subtracting(named)
        let overrides: Set<String> = unnamed.filter { $0.hasSuffix(".override.yml") || $0.hasSuffix(".override.yaml") }
        return [
            Self.warning(
                "variable", variables.subtracting(usedVariables).subtracting([Project.nameVariable]),
                "not used: a variable only fills ${NAME} in the files. To pass it to a service, add its name to the "
                    + "service's environment"),
            Self.warning(
                "file", overrides,
                "not merged: only one override file is, beside stack.yml and with a name such as "
                    + "compose.override.yml. Rename it, or move its settings"),
            Self.warning(
                "file", unnamed.subtracting(overrides).subtracting(carried),
                "not used: a file needs a key such as volumes, configs or env_file that names it, or a build that is "
                    + "turned on"),
        ].compactMap(\.self)
    }

    private static func warning(_ kind: String, _ names: Set<String>, _ text: String) -> String? {
        guard !names.isEmpty else { return nil }
        let list: String = WarningSummary.list(names.sorted().map { String($0.prefix(200)) }, limit: namedMax)
        return names.count == 1 ? "the \(kind) \(list) is \(text)" : "the \(kind)s \(list) are \(text)"
    }
}
