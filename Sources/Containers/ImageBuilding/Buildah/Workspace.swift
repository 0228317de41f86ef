import ContainerdRuntime
import Glibc
import HostSystem
import SwarmCore

/// The layers of an image or of a stage so far.
struct Layers: Sendable {
    var diffIDs: [String] = []
    /// The image in buildah's store. Nil if there are no layers, or if they are those of `base`.
    var id: String?
    /// The image at the bottom.
    var base: BuildImageStore.Image?
    /// When the top one was made, if a build made it.
    var created: String?
}

/// One build's working containers. They are mounted in a namespace that ends with the build or the daemon.
actor Workspace {
    struct Container: Sendable {
        var name: String
        var tree: FileTree
    }

    nonisolated let store: BuildahStore
    private let job: BuildJob
    private let images: BuildImageStore
    /// Holds the namespace. A build that finds all its steps in the cache never starts it.
    private var holder: (id: Int32, group: ProcessGroup)?
    private var count: Int = 0
    /// The containers that are only read, by their layers.
    private var views: [[String]: FileTree] = [:]

    init(store: BuildahStore, job: BuildJob, images: BuildImageStore) {
        (self.store, self.job, self.images) = (store, job, images)
    }

    /// The store for commands that may run beside this build's containers, and so must see their mounts.
    var sharedStore: BuildahStore { BuildahStore(folder: store.folder, mountsOf: holder?.id) }

    /// A file system in memory that only this build sees, for all that could contain a secret.
    func memory() async throws -> FileTree {
        FileTree(root: job.folder + "/memory", prefix: "/proc/\(try await namespace())/root")
    }

    /// A name that is new in this build.
    func newName() -> String {
        count += 1
        return "\(job.id.prefix(12))-\(count)"
    }

    func command(_ arguments: [String], isIsolated: Bool = false) async throws -> Subprocess {
        var buildah = store.command(arguments)
        (buildah.mountsOf, buildah.isIsolated) = (try await namespace(), isIsolated)
        return buildah
    }

    /// `flags` are those of `buildah from`.
    func container(on layers: Layers, flags: [String] = []) async throws -> Container {
        var image = layers.id ?? "scratch"
        if layers.id == nil, !layers.diffIDs.isEmpty, let base = layers.base {
            image = try await sharedStore.add(base, from: images, through: job.folder + "/base")
        }
        let name = newName()
        try await command(["from", "--quiet", "--pull=never", "--format=docker", "--name", name] + flags + [image])
            .output(orFail: "buildah cannot create a container")
        let lines = try await command(["mount", name]).output(orFail: "buildah cannot mount a container")
        guard let root = lines.split(separator: "\n").last(where: { $0.hasPrefix("/") }) else {
            throw SwarmError(.internal, "buildah did not say where it mounted a container")
        }
        let tree = FileTree(root: String(root), prefix: try await memory().prefix)
        // buildah makes the root read-only for its owner, and Docker does not.
        unsafe chmod(tree.prefix + tree.root, 0o755)
        return Container(name: name, tree: tree)
    }

    /// The files of these layers. Nothing may change them.
    func view(of layers: Layers) async throws -> FileTree {
        if let tree = views[layers.diffIDs] { return tree }
        let tree = try await container(on: layers).tree
        views[layers.diffIDs] = tree
        return tree
    }

    /// Makes an image of the container, removes the container, and returns the image's ID.
    func commit(_ container: Container, key: String, time: UInt32?) async throws -> String {
        let file = job.folder + "/id"
        let flags = ["--quiet", "--rm", "--format=docker", "--identity-label=false", "--iidfile", file]
        // Without a name, buildah would remove the image together with the next one on top of it.
        let name = "localhost/step:" + key
        try await command(["commit"] + flags + (time.map { ["--timestamp=\($0)"] } ?? []) + [container.name, name])
            .output(orFail: "cannot store the step's layer")
        guard let id = Files.contents(file) else { throw SwarmError(.internal, "buildah did not name the new image") }
        return "sha256:\(String(decoding: id, as: UTF8.self).suffix(64))".hex
    }

    /// Returns whether no container is left in the store.
    func close() async -> Bool {
        guard let holder else { return true }
        let isClean = (try? await command(["rm", "--all"]).run { _ in }) == true
        holder.group.cancel()
        await holder.group.wait()
        self.holder = nil
        return isClean
    }

    private func namespace() async throws -> Int32 {
        if let holder { return holder.id }
        try Files.makeFolder(job.folder + "/memory")
        let started = try await Subprocess.holdMounts(withMemoryAt: job.folder + "/memory")
        holder = started
        return started.id
    }
}
