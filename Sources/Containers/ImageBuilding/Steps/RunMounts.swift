import BuildPlanning
import ContainerdRuntime
import Glibc
import SwarmCore

/// Prepares what a `RUN` step mounts. buildah gets only paths that were resolved inside their context or stage.
struct RunMounts {
    let step: RunStep
    let build: BuildEnvironment
    /// The layers of each mount that has `from=`.
    let sources: [Layers?]

    private var secrets: [String: [UInt8]] { build.job.secrets.values }

    /// What the step's result depends on. As in BuildKit, the contents of caches and secrets do not count.
    func inputs() async throws -> [String] {
        var inputs: [String] = []
        for (mount, layers) in zip(step.mounts, sources) {
            if mount.kind == .secret {
                guard secrets[mount.id] != nil || !mount.isRequired else {
                    throw SwarmError(
                        .invalidArgument,
                        "the secret \(mount.id.debugDescription) is required: pass it with --secret or build.secrets")
                }
                inputs.append(secrets[mount.id] == nil ? "missing" : "given")
            } else if let layers {
                inputs.append(try StepCache.key(layers.diffIDs))
            } else if mount.kind == .bind {
                let (path, context) = (FileTree.names(FileName(mount.source)), build.context)
                inputs.append(try await BlockingWork.onFiles { try FileSelection(path, in: context).digest() })
            }
        }
        return inputs
    }

    /// As in BuildKit, an optional secret that is missing gives an empty variable.
    func secretVariables() throws(SwarmError) -> [String: String] {
        var variables: [String: String] = [:]
        for mount in step.mounts {
            guard let name = mount.variable else { continue }
            guard let text = String(validating: secrets[mount.id] ?? [], as: UTF8.self), !text.utf8.contains(0) else {
                throw SwarmError(
                    .invalidArgument, "the secret \(mount.id.debugDescription) is not text: mount it as a file")
            }
            variables[name] = text
        }
        return variables
    }

    /// For `buildah run`. `scratch` is in memory, and goes after the step.
    func flags(scratch: FileTree) async throws -> [String] {
        var flags: [String] = []
        for (index, mount) in step.mounts.enumerated() where mount.kind != .ssh && !mount.target.isEmpty {
            guard !mount.target.utf8.contains(UInt8(ascii: mount.kind == .tmpfs ? "," : ":")) else {
                throw SwarmError(.invalidArgument, "buildah cannot mount on \(mount.target): choose a plainer target")
            }
            let place = "\(scratch.root)/\(index)"
            var option = mount.isWritable ? "rw" : "ro"
            switch mount.kind {
            case .tmpfs, .ssh:
                let size = mount.sizeBytes.map { ",tmpfs-size=\($0)" } ?? ""
                flags.append("--mount=type=tmpfs,target=\(mount.target)\(size)\(mount.isWritable ? "" : ",ro")")
                continue
            case .secret:
                guard let value = secrets[mount.id] else { continue }
                try Files.write(value, to: scratch.prefix + place)
                try Self.setAccess(of: scratch.prefix + place, mount, defaultMode: 0o400)
                option = "ro"
            case .cache: try Files.link(scratch.prefix + place, to: try await cache(mount, seed: sources[index]))
            case .bind:
                let (path, isFolder) = try await source(of: mount, in: sources[index])
                // The link keeps the characters of a name away from buildah's parser.
                try Files.link(scratch.prefix + place, to: path)
                // An overlay, which buildah discards.
                if mount.isWritable, isFolder { option = "O" }
            }
            flags.append("--volume=\(place):\(mount.target):\(option)")
        }
        if let script = step.script {
            let folder = scratch.prefix + scratch.root + "/pipes"
            try Files.makeFolder(folder)
            unsafe chmod(folder, 0o755)
            try Files.write(script.content.utf8, to: folder + "/" + script.name, mode: 0o755)
            flags.append("--volume=\(scratch.root)/pipes:\(RunStep.scriptFolder):ro")
        }
        if step.mounts.contains(where: { $0.kind == .ssh }) {
            try await build.node.report(.warning("the step runs without an ssh agent, which cannot be forwarded"))
        }
        return flags
    }

    /// A file that may be written to is copied first.
    private func source(of mount: RunMount, in layers: Layers?) async throws -> (path: String, isFolder: Bool) {
        let tree = if let layers { try await build.workspace.view(of: layers) } else { build.context }
        let copies = FileTree(root: build.job.folder)
        let name = await build.workspace.newName()
        return try await BlockingWork.onFiles {
            let path = try tree.resolve(mount.source)
            guard let status = try tree.status(path) else {
                throw FileSelection.missing(FileTree.names(FileName(mount.source)))
            }
            guard mount.isWritable, !status.isDirectory else { return (try tree.location(path), status.isDirectory) }
            try FilePlacement(tree: copies, destination: name).copy(FileSelection(path, in: tree))
            return (copies.root + "/" + name, false)
        }
    }

    /// Returns the cache's folder. A new one appears complete or not at all.
    private func cache(_ mount: RunMount, seed: Layers?) async throws -> String {
        let space = build.options.arguments["BUILDKIT_CACHE_MOUNT_NS"] ?? ""
        let key = try StepCache.key(space, mount.id, seed?.diffIDs, mount.source, [mount.mode, mount.uid, mount.gid])
        let folder = build.workspace.store.cacheMounts + "/" + key
        guard Files.kind(folder) == nil else { return folder }
        let tree: FileTree? = if let seed { try await build.workspace.view(of: seed) } else { nil }
        return try await BlockingWork.onFiles {
            let staged = folder + ".new"
            Files.remove(staged)
            try Files.makeFolder(staged)
            if let tree {
                let source = try tree.open(tree.resolve(mount.source))
                try TreeCopy.copy(source, to: OpenDirectory(path: staged), metadata: MetadataCopy(isBestEffort: false))
            }
            if tree == nil || mount.source == "/" { try Self.setAccess(of: staged, mount, defaultMode: 0o755) }
            Files.move(staged, to: folder)
            return folder
        }
    }

    private static func setAccess(of path: String, _ mount: RunMount, defaultMode: mode_t) throws(SwarmError) {
        guard unsafe chown(path, mount.uid ?? 0, mount.gid ?? 0) == 0,
            unsafe chmod(path, mount.mode ?? defaultMode) == 0
        else { throw Files.failure("set the owner and mode of", mount.target) }
    }
}
