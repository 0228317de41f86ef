import BuildPlanning
import Compose
import SwarmCore

extension BuildClient {
    /// Whether the context may have a file that holds secrets.
    var mayHoldSecrets: Bool { !(secretFiles.isEmpty && privateFiles.isEmpty) && !GitSource.isRemote(context) }

    /// Finds those files in the context. `architecture` is the daemon's.
    func contextSecrets(architecture: String) throws -> ContextSecrets {
        let upload = try uploaded.map { try UploadedContext(context, options, in: $0) }
        let text = try dockerfileText ?? (upload == nil ? dockerfileOnDisk() : upload?.dockerfile())
        let files = privateFiles.union(secretFiles.values).map(pathsInContext)
        return ContextSecrets(
            files, plan: Self.plan(of: text, options, architecture), rules: try upload?.rules ?? ignoreRules())
    }

    private func dockerfileOnDisk() throws -> String? {
        guard options.builderImage == nil else { return nil }
        let paths = BuildOptions.dockerfileNames(options.dockerfile).map { $0.hasPrefix("/") ? $0 : context + "/" + $0 }
        return try paths.first { LocalFile.isPlain($0) == true }.map { try TextFile.read($0, keepingLineEnds: true) }
    }

    /// The file's own path, and that of its content if it is a link.
    private func pathsInContext(_ file: String) -> [String] {
        func resolved(_ path: String) -> [Substring] {
            (uploaded == nil ? StackDisk().resolved(path) : UploadedFiles.name(of: path)).split(separator: "/")
        }
        guard uploaded.map({ (try? $0.read(file, atMost: 0)) != nil }) ?? (LocalFile.isPlain(file) == true) else {
            return []
        }
        let name = file[(file.lastIndex(of: "/").map(file.index(after:)) ?? file.startIndex)...]
        let (root, folder) = (resolved(context), resolved(file[..<name.startIndex] + "."))
        return [folder + [name], resolved(file)].filter { $0.starts(with: root) }.map {
            $0.dropFirst(root.count).joined(separator: "/")
        }
    }
}
