import APITypes
import Archives
import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// A checkout in memory, and the swarm that it is deployed to.
struct FakeCheckout: ProjectFolder {
    var directory = "/p"
    var umask: UInt32 = 0o022
    var report = SourceReport()
    var state = StackState()
    /// Nil outside git. Git tracks every other file.
    var ignored: [String]?
    private var entries: [String: (entry: FolderEntry, content: [UInt8])] = [:]

    let isUpload = false
    let nodes = (1...3).map { number in
        var node = Node(id: "n\(number)")
        node.description.hostname = "node\(number)"
        return node
    }

    init(_ files: [String: String] = [:], in directory: String = "/p", umask: UInt32 = 0o022) {
        (self.directory, self.umask) = (directory, umask)
        add(".", .folder)
        for (name, text) in files { add(name, text) }
    }

    mutating func add(_ name: String, _ text: String, mode: UInt32? = nil, uid: UInt32 = 1000) {
        add(name, .file, Array(text.utf8), mode: mode, uid: uid)
    }

    mutating func add(
        _ name: String, _ kind: FolderEntry.Kind, _ content: [UInt8] = [], mode: UInt32? = nil, uid: UInt32 = 1000
    ) {
        let path = FilePath.join(directory, name)
        let usual: UInt32 = kind == .file && !content.starts(with: "#!".utf8) ? 0o666 : 0o777
        var entry = FolderEntry(kind, mode: mode ?? usual & ~umask, sizeBytes: Int64(content.count))
        entry.uid = uid
        entries[path] = (entry, content)
        if name.contains("/"), entries[FilePath.directory(of: path)] == nil {
            add(FilePath.directory(of: name), .folder)
        }
    }

    mutating func hold(_ name: String, on nodes: String...) {
        let path = FilePath.join(directory, name)
        for node in nodes {
            report.present.append(SourceReport.Place(path: path, node: node))
            report.present[report.present.count - 1].sizeBytes = entries[path]?.entry.sizeBytes ?? 0
        }
    }

    func entry(at path: String) -> FolderEntry? { entries[path]?.entry }

    func names(in folder: String) -> [String] {
        entries.keys.filter { FilePath.directory(of: $0) == folder }.map(FilePath.lastName).shuffled()
    }

    func read(_ path: String, atMost limit: Int) throws(SwarmError) -> [UInt8] {
        guard let file = entries[path] else { throw SwarmError(.notFound, "open \(path): no such file") }
        return Array(file.content.prefix(limit + 1))
    }

    func resolved(_ path: String) -> String {
        guard case .link(let target) = entries[path]?.entry.kind else { return path }
        let real = FilePath.join(absolute: FilePath.directory(of: path), target)
        return entries[real] != nil || !FilePath.isInside(real, directory) ? real : path
    }

    func gitListing(of paths: [String], in directory: String) -> GitListing? {
        guard let ignored else { return nil }
        let tracked = entries.filter { path, file in
            file.entry.kind != .folder && !ignored.contains { FilePath.isInside(path, directory + "/" + $0) }
        }
        return GitListing(roots: paths, tracked: Array(tracked.keys), untracked: [])
    }

    /// Each item of `services` is the flow mapping of a service, without its image.
    func place(_ services: String...) throws -> MountPlacement {
        var own = self
        let lines = zip(["web", "other"], services).map { "  \($0): {image: busybox, \($1)}\n" }
        own.add("stack.yml", "services:\n" + lines.joined())
        let project = try StackLoader.load(
            ["stack.yml"], StackOptions(workingDirectory: directory, environment: ["PWD": directory]), from: own)
        let specs = try project.specs(stack: "st", from: own)
        let mounts = ProjectMounts(try #require(try MountedCheckout(of: project, specs, in: own)), specs, over: state)
        let asked = mounts.query(for: specs) == nil ? SourceReport() : report
        return try MountPlacement(mounts, in: specs, over: state, report: asked, nodes: nodes) { String($0.hashValue) }
    }

    func choice(_ mount: String) throws -> MountChoice? { try place("volumes: [\(mount)]").choices.first?.choice }

    func refusal(_ services: String) -> String {
        #expect(throws: StackFileErrors.self) { try place(services) }?.description ?? ""
    }
}

extension MountPlacement {
    var deployed: StackState {
        var state = Revision(1, of: specs).state
        // A list has the data of other configs than archives.
        for (index, spec) in specs.configs.enumerated() where spec.templating == nil {
            state.configs[index].spec.data = spec.data
        }
        return state
    }

    var web: TaskSpec { specs.services.first { $0.key == "web" }?.spec.taskTemplate ?? TaskSpec() }

    /// `TARGET=SOURCE` for each mount of the first service.
    var mounts: [String] { (web.containerSpec?.mounts ?? []).map { "\($0.target ?? "")=\($0.source ?? "")" } }
}

/// `NAME MODE` for each entry of an archive, with the owner if that is not root, and a link's target.
func listing(_ data: String?) throws -> [String] {
    try TarDecoder().events(in: Base64.decode(lenient: data ?? "") ?? []).compactMap { event in
        guard case .entry(let entry) = event else { return nil }
        return entry.kind == .symbolicLink
            ? "\(entry.name) -> \(entry.target)"
            : "\(entry.name) \(String(entry.mode, radix: 8))" + (entry.uid == 0 ? "" : " of \(entry.uid)")
    }
}
