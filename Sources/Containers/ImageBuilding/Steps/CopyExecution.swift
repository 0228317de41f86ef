import Archives
import BuildPlanning
import ContainerdRuntime
import Glibc
import SwarmCore

/// Gathers the sources of one `COPY` or `ADD`, and puts them into a working container.
struct CopyExecution {
    private struct Archive: Sendable {
        var name: FileName
        /// Leads to its file.
        var link: String
        var contents: FileTree
    }

    let step: CopyStep
    let build: BuildEnvironment
    /// Nil for the context.
    let layers: Layers?
    private var sources: [(files: FileSelection, unpacks: Bool)] = []
    /// The commit or digest of each source. A checked-out `.git` differs each time, so its files cannot tell.
    private var versions: [String] = []

    init(step: CopyStep, build: BuildEnvironment, layers: Layers?) {
        (self.step, self.build, self.layers) = (step, build, layers)
    }

    /// Identifies the sources without reading them, if that is possible.
    var knownInputs: [String]? { layers?.diffIDs ?? (step.checksum.isEmpty ? nil : [step.checksum]) }

    /// Identifies the sources by their content.
    mutating func inputs() async throws -> [String] {
        for item in step.items { sources = try await sources + gather(item) }
        return versions
    }

    /// Call ``inputs()`` first.
    func copy(into container: Workspace.Container) async throws {
        let placement = try await BlockingWork.onFiles { [step] in
            FilePlacement(
                tree: container.tree, destination: step.destination, isIntoFolder: step.isIntoFolder,
                owner: try container.tree.owner(step.owner), mode: step.mode, replacesKinds: step.isLinked)
        }
        for (index, (files, unpacks)) in sources.enumerated() {
            let archive = unpacks ? try await unpackAside(files) : nil
            let isFolder = step.isIntoFolder || archive != nil || files.top.status.isDirectory
            if index == 0, step.isLinked {
                try await BlockingWork.onFiles { try placement.coverDestination(withFolder: isFolder) }
            }
            if let archive {
                try await unpack(archive, into: container, placement)
            } else {
                try await warnAboutNewFolders(in: container.tree, includingDestination: isFolder)
                try await BlockingWork.onFiles { try placement.copy(files) }
            }
        }
    }

    /// In Docker 28.5, unlike 20.10, `--chmod=644` also applies to new folders, which only root can then enter.
    private func warnAboutNewFolders(in tree: FileTree, includingDestination: Bool) async throws {
        guard let mode = step.mode, mode.applied(to: 0o755, isFolder: true) != 0o755,
            case let path = Array(try tree.resolve(step.destination).dropLast(includingDestination ? 0 : 1)),
            try tree.status(path) == nil
        else { return }
        try await build.node.report(
            .warning("the new folder \(FileTree.joined(path)) gets mode 755. Newer BuildKit applies --chmod to it"))
    }

    private mutating func gather(_ item: CopyStep.Item) async throws -> [(files: FileSelection, unpacks: Bool)] {
        var found: [FileSelection]
        var unpacks = false
        let folder = build.job.folder + "/" + (await build.workspace.newName())
        switch item {
        case .files(let path, let only):
            let tree = if let layers { try await build.workspace.view(of: layers) } else { build.context }
            found = try await BlockingWork.onFiles { [step] in
                if let only, !Glob.hasWildcards(path + only) {
                    let names = FileTree.names(FileName(path + only))
                    guard try tree.status(tree.resolve(names.dropLast()) + names.suffix(1)) != nil else {
                        throw FileSelection.missing(names)
                    }
                }
                return try FileSelection.matching(path, in: tree, .init(excluded: step.excluded, only: only))
            }
            if Glob.hasWildcards(path) { found = try await withoutExcludedFiles(found) }
            unpacks = step.unpacks ?? true
        case .download(let url, let name):
            (found, unpacks) = ([try await download(url, as: name)], step.unpacks ?? false)
        case .document(let name, let content):
            try Files.makeFolder(folder)
            try Files.write(content.utf8, to: folder + "/file", mode: 0o644)
            found = [try Self.file(in: FileTree(root: folder), as: name)]
        case .repository(let source):
            let checkout = GitCheckout(
                source: source, network: build.fetchingNetwork(for: source.url), proxies: build.proxies,
                keepsGitFolder: step.keepsGitFolder)
            let (context, commits) = try await checkout.run(into: folder)
            guard commits.contains(where: { $0.hasPrefix(step.checksum) }) else {
                throw Self.mismatch(source.shown, commits.last ?? "", step.checksum)
            }
            versions += commits
            let filter = FileSelection.Filter(excluded: step.excluded)
            return [(try await BlockingWork.onFiles { try FileSelection([], in: context.tree, filter) }, false)]
        }
        versions += try await BlockingWork.onFiles { [found] in try found.map { try $0.digest() } }
        return found.map { ($0, unpacks) }
    }

    /// The Dockerfile reference says that `--exclude` applies to these, though BuildKit looks only inside folders.
    private func withoutExcludedFiles(_ matches: [FileSelection]) async throws -> [FileSelection] {
        let rules = IgnoreRules(patterns: step.excluded)
        let kept = matches.filter { $0.top.status.isDirectory || !rules.excludes($0.top.name.description) }
        if kept.count < matches.count {
            try await build.node.report(
                .warning("--exclude drops files that the wildcard matches. BuildKit copies them"))
        }
        return kept
    }

    private func download(_ url: String, as name: String) async throws -> FileSelection {
        let container = try await build.workspace.container(on: Layers())
        var buildah = try await build.workspace.command(
            ["add", "--quiet", "--", container.name, url, "/file"], isIsolated: true)
        buildah.network = build.fetchingNetwork(for: url)
        buildah.environment.merge(build.proxies) { $1 }
        try await buildah.output(orFail: "cannot download \(name)")
        if !step.checksum.isEmpty {
            let algorithm = step.checksum.prefix { $0 != ":" }
            var program = Subprocess(arguments: [algorithm + "sum", container.tree.root + "/file"])
            program.mountsOf = buildah.mountsOf
            let digest = try await program.output(orFail: "cannot check \(name)").prefix { $0 != " " }
            guard digest == step.checksum.hex else {
                throw Self.mismatch(name, "\(algorithm):\(digest)", step.checksum)
            }
        }
        return try Self.file(in: container.tree, as: name)
    }

    private static func file(in tree: FileTree, as name: String) throws -> FileSelection {
        var file = try FileSelection([FileName("file")], in: tree)
        file.rename(name.isEmpty ? "file" : name)
        return file
    }

    private static func mismatch(_ name: String, _ found: String, _ expected: String) -> SwarmError {
        SwarmError(.invalidArgument, "checksum mismatch: \(name) has \(found), and the Dockerfile expects \(expected)")
    }

    /// Nil if the file is no archive. Only buildah can tell, by unpacking it into an empty container.
    private func unpackAside(_ file: FileSelection) async throws -> Archive? {
        guard file.top.status.st_mode & S_IFMT == S_IFREG else { return nil }
        let path = try file.tree.location(file.path)
        let start = try Files.read(file.tree.prefix + path, count: 512, at: 0)
        guard Compression(start: start) != nil || TarDecoder.beginsArchive(start) else { return nil }
        // buildah would read wildcards in the file's own name.
        let name = await build.workspace.newName()
        let side = try await build.workspace.container(on: Layers())
        let archive = Archive(name: file.top.name, link: build.job.folder + "/" + name, contents: side.tree)
        try Files.link(archive.link, to: path)
        try await add(archive, to: side, at: [])
        return try side.tree.status([FileName(name)]) == nil ? archive : nil
    }

    /// As in BuildKit, `--chmod` does not apply.
    private func unpack(_ archive: Archive, into container: Workspace.Container, _ placement: FilePlacement)
        async throws
    {
        guard placement.owner != nil || !step.excluded.isEmpty || step.isLinked else {
            // Unlike a copy, this follows links to the folders that the archive does not list.
            let folder = try container.tree.resolve(step.destination)
            try container.tree.makeFolders(folder, owner: nil)
            return try await add(archive, to: container, at: folder)
        }
        try await BlockingWork.onFiles { [step] in
            var plain = placement
            (plain.mode, plain.replacesKinds) = (nil, true)
            try plain.copy(FileSelection([], in: archive.contents, .init(excluded: step.excluded)))
        }
    }

    private func add(_ archive: Archive, to container: Workspace.Container, at folder: FileTree.Path) async throws {
        let arguments = ["add", "--quiet", "--", container.name, archive.link, "\(FileTree.joined(folder))/"]
        try await build.workspace.command(arguments, isIsolated: true).output(orFail: "cannot unpack \(archive.name)")
    }
}
