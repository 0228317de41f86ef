package import SwarmCore

/// The files that came with a request. They are all that its stack can read.
package struct UploadedFiles: StackFiles, Sendable {
    /// The loader needs absolute paths. Nothing is read from these.
    private static let directory: String = "/upload"
    private static let home: String = "/~"

    /// By relative path.
    package let files: [String: [UInt8]]
    /// The names in each folder, by its relative path.
    private var folders: [String: Set<String>] = [:]

    package init(_ files: [String: [UInt8]]) {
        self.files = files
        for file in files.keys {
            var parts: [Substring] = file.split(separator: "/")
            while let name = parts.popLast() {
                guard folders[parts.joined(separator: "/"), default: []].insert(String(name)).inserted else { break }
            }
        }
    }

    package static func options(stack: String?, variables: [String: String]) -> StackOptions {
        var options = StackOptions(workingDirectory: directory, home: home, environment: variables)
        // A file outside is then reported as missing, which names the remedy.
        (options.stack, options.isUploaded, options.allowsOutsideFiles) = (stack, true, true)
        return options
    }

    /// A path of the loader as the user knows it.
    package static func name(of path: String) -> String {
        let full: String = FilePath.join(absolute: directory, path)
        if full.hasPrefix(home) { return String(full.dropFirst()) }
        return FilePath.isInside(full, directory) ? String(full.dropFirst(directory.count + 1)) : full
    }

    package func read(_ path: String, atMost limit: Int) throws(SwarmError) -> [UInt8] {
        if path == "/dev/null" { return [] }
        guard let bytes = files[Self.name(of: path)] else { throw Self.missing("file", path) }
        return Array(bytes.prefix(limit + 1))
    }

    /// The files below a folder, by their path in it.
    package func folder(_ path: String) throws(SwarmError) -> [String: [UInt8]] {
        let name: String = Self.name(of: path)
        var found: [String: [UInt8]] = name.isEmpty ? files : [:]
        for (file, bytes) in files where file.hasPrefix(name + "/") {
            found[String(file.dropFirst(name.count + 1))] = bytes
        }
        guard !found.isEmpty else { throw Self.missing("folder", path) }
        return found
    }

    /// The files that hold variables or the content of secrets.
    package func secretFiles(of project: Project) -> [String] {
        let named: [String] = (project.document["secrets"]?.entries ?? []).compactMap { $0.value["file"]?.string }
        let secrets: Set<String> = Set(named.map(Self.name))
        return files.filter { name, bytes in
            secrets.contains(name) || Checkout.isPrivate(name: FilePath.lastName(of: name), content: bytes)
        }.keys.sorted()
    }

    static func holdsVariables(_ name: String) -> Bool { name.hasSuffix(".env") || ("/" + name).contains("/.env.") }

    private static func missing(_ kind: String, _ path: String) -> SwarmError {
        SwarmError(
            .notFound,
            "needs the local \(kind) \(name(of: path)), and nothing is read from the manager's disk: upload it "
                + "with the stack file under a relative path, or deploy with swarmctl")
    }
}

extension UploadedFiles: ProjectFolder {
    package var isUpload: Bool { true }

    /// A browser sends no modes, so scripts and programs are recognized by their first bytes.
    package static func mode(of content: [UInt8]) -> UInt32 {
        content.starts(with: "#!".utf8) || content.starts(with: "\u{7f}ELF".utf8) ? 0o755 : 0o644
    }

    package func entry(at path: String) -> FolderEntry? {
        let name: String = Self.name(of: path)
        guard let bytes = files[name] else { return folders[name].map { _ in FolderEntry(.folder, mode: 0o755) } }
        return FolderEntry(.file, mode: Self.mode(of: bytes), sizeBytes: Int64(bytes.count))
    }

    package func names(in folder: String) -> [String] { Array(folders[Self.name(of: folder)] ?? []) }

    package func gitListing(of paths: [String], in directory: String) -> GitListing? { nil }
}
