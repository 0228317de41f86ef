import SwarmCore
import SwarmModel

/// What lies at a source's path in this checkout, without the files' content.
struct SourceTree {
    struct Item {
        /// From the source, and empty for the source itself.
        let name: String
        /// It has no links.
        let path: String
        let entry: FolderEntry

        var lastName: String { FilePath.lastName(of: path) }
        var isPlaceholder: Bool { !name.isEmpty && FolderPlaceholder.names.contains(lastName) }
    }

    enum Obstacle {
        /// `link` is from the source.
        case leavesProject(link: String, target: String)
        case unreadable(SwarmError)
        case tooMany
    }

    /// These differ between two checkouts of one commit, and no service needs them.
    private static let litter: Set<String> = [".git", ".DS_Store", "__pycache__"]

    /// A folder comes before its entries. The list is empty if the source is missing.
    private(set) var items: [Item] = []
    /// The first thing that keeps it from being sent.
    private(set) var obstacle: Obstacle?
    private let folder: any ProjectFolder
    private let skipped: Set<String>
    /// A link may lead into these.
    private let bounds: [String]

    /// `project` is the project's directory without links. `skipped` has the names that other mounts cover.
    init(of source: ProjectSource, in project: String, skipping skipped: Set<String>, _ folder: any ProjectFolder) {
        let written: String = FilePath.join(project, source.relative)
        let isOwn: Bool = FilePath.isInside(written, project)
        let real: String = folder.resolved(isOwn ? written : source.path)
        // The stack file itself may name a path outside, and the user may choose a link's target.
        let isNamed: Bool = source.asked != nil && !isOwn || real == written
        (self.folder, self.skipped, bounds) = (folder, skipped, [project] + (isNamed ? [real] : []))
        guard isAllowed(real) else {
            obstacle = .leavesProject(link: "", target: real)
            return
        }
        do throws(SwarmError) {
            guard let entry = try folder.entry(at: real) else { return }
            if case .link(let target) = entry.kind {
                obstacle = .unreadable(SwarmError(.notFound, "it is a link to \(target), which does not exist"))
            } else {
                add(Item(name: "", path: real, entry: entry))
            }
        } catch { obstacle = .unreadable(error) }
    }

    var top: FolderEntry? { items.first?.entry }
    var sizeBytes: Int64 { items.reduce(0) { $0.saturatingAdd($1.entry.kind == .file ? $1.entry.sizeBytes : 0) } }

    /// The entries that are more than an empty file, an empty folder or a placeholder.
    var content: [Item] {
        items.filter {
            $0.entry.kind != .folder && !$0.isPlaceholder && ($0.entry.kind != .file || $0.entry.sizeBytes > 0)
        }
    }
    var hasContent: Bool { obstacle != nil || !content.isEmpty }

    /// A checkout's `.git` may hold a login.
    private func isAllowed(_ path: String) -> Bool {
        bounds.contains {
            FilePath.isInside(path, $0) && !path.dropFirst($0.count).split(separator: "/").contains(".git")
        }
    }

    private mutating func add(_ item: Item) {
        guard items.count < StackLimits.projectFilesMax else { return obstacle = obstacle ?? .tooMany }
        items.append(item)
        guard item.entry.kind == .folder else { return }
        do throws(SwarmError) {
            for own in try folder.names(in: item.path).sorted(by: { $0.utf8.lexicographicallyPrecedes($1.utf8) }) {
                let (name, path): (String, String) = (
                    item.name.isEmpty ? own : item.name + "/" + own, item.path + "/" + own
                )
                guard !Self.litter.contains(own), !skipped.contains(name) else { continue }
                guard let entry = try folder.entry(at: path) else {
                    throw SwarmError(.notFound, "\(path) has gone, or its name is not UTF-8")
                }
                if let next = try following(Item(name: name, path: path, entry: entry)) { add(next) }
                if case .tooMany = obstacle { return }
            }
        } catch { obstacle = obstacle ?? .unreadable(error) }
    }

    /// A link within the source stays one. The target of a link to elsewhere in the project takes its place.
    private mutating func following(_ item: Item) throws(SwarmError) -> Item? {
        guard case .link(let target) = item.entry.kind else { return item }
        let written: String = FilePath.join(absolute: FilePath.directory(of: item.path), target)
        let resolved: String = folder.resolved(item.path)
        let (isDangling, real): (Bool, String) = (resolved == item.path, resolved == item.path ? written : resolved)
        guard isAllowed(real) else {
            obstacle = obstacle ?? .leavesProject(link: item.name, target: real)
            return nil
        }
        let root: String = items[0].path
        let staysInside: Bool =
            !target.hasPrefix("/") && [item.path, written, real].allSatisfy { FilePath.isInside($0, root) }
            && !FilePath.clean(item.name + "/../" + target).hasPrefix("../")
        guard !staysInside, !isDangling, let entry = try folder.entry(at: real) else { return item }
        guard !FilePath.isInside(item.path, real), item.name.utf8.count < 2048 else {
            throw SwarmError(.invalidArgument, "the link \(item.path) leads to a folder that contains it")
        }
        return Item(name: item.name, path: real, entry: entry)
    }
}
