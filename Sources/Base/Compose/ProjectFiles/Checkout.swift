import SwarmCore
import SwarmModel

/// Why a writable source is taken for data, although it has content.
enum DataSign: Equatable {
    case database, certificates, otherOwner, socket, ignoredFolder, ignoredFile, imageVolume, name

    var text: String {
        switch self {
        case .database: "holds a database"
        case .certificates: "is an ACME store"
        case .otherOwner: "has files of another owner than the stack file's"
        case .socket: "has a socket, a pipe or a device"
        case .ignoredFolder, .ignoredFile: "is ignored by git"
        case .imageVolume: "fills a VOLUME of the image"
        case .name: "is named like data, and is not in git"
        }
    }

    /// Whether people edit what has this sign, so that an edit must not go unnoticed.
    var mayBeConfiguration: Bool { self == .ignoredFile || self == .imageVolume }
}

/// Judges the files of one checkout: which are data, and which are private.
struct Checkout {
    private static let dataNames: Set<String> = [
        "db", "database", "state", "store", "storage", "uploads", "logs", "cache", "backups",
    ]
    private static let certbotFolders: [String] = ["archive", "live", "renewal"]
    private static let privateEndings: [String] = [".key", ".p12", ".pfx", ".jks", ".keystore", "htpasswd", ".netrc"]
    private static let keyMark: [UInt8] = Array(" PRIVATE KEY".utf8)
    private static let keyFileBytesMax: Int = 64 << 10

    let folder: any ProjectFolder
    /// The project's directory, without links.
    let directory: String
    private let git: GitListing?
    /// Its owner and mode are what the checkout gives every file.
    private let stackFile: FolderEntry
    private let privateFiles: Set<String>

    init(of project: Project, sources: [ProjectSource], in folder: any ProjectFolder) {
        (self.folder, directory) = (folder, folder.resolved(project.directory))
        var entry: FolderEntry = (try? folder.entry(at: directory)) ?? FolderEntry(.file, mode: 0)
        entry.mode = 0o644
        let main: String? = project.mainFile.map(folder.resolved)
        stackFile = main.flatMap { try? folder.entry(at: $0) }.flatMap { $0.kind == .file ? $0 : nil } ?? entry
        git = folder.gitListing(of: sources.map { folder.resolved($0.path) } + [main].compactMap(\.self), in: directory)
        privateFiles = Set(project.privateFiles.map(folder.resolved))
    }

    static func isCertificateStore(_ name: String) -> Bool { name.hasPrefix("acme") && name.hasSuffix(".json") }

    func isTracked(_ item: SourceTree.Item) -> Bool { git?.state(of: item.path) == .tracked }
    private func isIgnored(_ item: SourceTree.Item) -> Bool { git?.state(of: item.path) == .ignored }
    func hasOtherOwner(_ item: SourceTree.Item) -> Bool { item.entry.uid != stackFile.uid && !isTracked(item) }

    // MARK: Data

    /// The strongest sign, apart from what the images say.
    func sign(of tree: SourceTree, at source: ProjectSource) -> DataSign? {
        let content: [SourceTree.Item] = tree.content
        let isFile: Bool = tree.top?.kind == .file
        if content.contains(where: { $0.entry.kind == .special }) { return .socket }
        if content.contains(where: { Self.isCertificateStore($0.lastName) }) { return .certificates }
        if Set(tree.items.map(\.lastName)).isSuperset(of: Self.certbotFolders) { return .certificates }
        if holdsDatabase(tree) { return .database }
        if case .unreadable = tree.obstacle, tree.items.contains(where: hasOtherOwner) { return .otherOwner }
        if content.contains(where: hasOtherOwner) { return .otherOwner }
        guard !content.isEmpty else { return nil }
        if content.allSatisfy(isIgnored) { return isFile ? .ignoredFile : .ignoredFolder }
        let name: String = source.name.lowercased()
        let isSettings: Bool = source.uses.allSatisfy { use in
            ["initdb", "conf", "/etc/"].contains(where: use.target.contains)
        }
        let isNamed: Bool =
            name.hasSuffix("data") && !["testdata", "metadata"].contains(name) || Self.dataNames.contains(name)
        return !isFile && isNamed && !isSettings && !content.contains(where: isTracked) ? .name : nil
    }

    private func holdsDatabase(_ tree: SourceTree) -> Bool {
        let names: Set<String> = Set(tree.items.map(\.lastName))
        if Database.allCases.contains(where: { $0.hasFiles(among: names, isRoot: true) }) { return true }
        let header: [UInt8] = Array("SQLite format 3\0".utf8)
        // SQLite's pages have a multiple of this size.
        return tree.content.contains { item in
            item.entry.kind == .file && item.entry.sizeBytes % 512 == 0
                && (try? folder.read(item.path, atMost: header.count))?.starts(with: header) == true
        }
    }

    // MARK: Privacy

    /// Whether somebody has closed it to others. A strict umask closes the stack file too, and all that git tracks.
    func isRestricted(_ item: SourceTree.Item) -> Bool {
        item.entry.mode & 0o004 == 0 && (stackFile.mode & 0o044 & ~item.entry.mode != 0 || !isTracked(item))
    }

    /// What git ignores may hold passwords. A whole ignored folder that no secret can hold is taken for a built site.
    func hidesIgnoredFiles(of tree: SourceTree) -> Bool {
        let sizeBytes: Int64 = tree.sizeBytes.saturatingAdd(Int64(tree.items.count + 2) * 1024)
        return tree.top?.kind == .file || sizeBytes < StackLimits.secretBytesMax
            || !tree.items.prefix(1).allSatisfy(isIgnored)
    }

    func isPrivate(_ item: SourceTree.Item, content: [UInt8], ifIgnored: Bool) -> Bool {
        if isRestricted(item) { return true }
        guard item.entry.kind == .file else { return item.entry.kind == .folder && item.lastName == "secrets" }
        return ifIgnored && isIgnored(item) || privateFiles.contains(item.path)
            || Self.isPrivate(name: item.lastName, content: content)
    }

    /// Whether a file has variables, passwords or a key, as far as its name and content tell.
    static func isPrivate(name: String, content: [UInt8]) -> Bool {
        if UploadedFiles.holdsVariables(name) || isCertificateStore(name) { return true }
        if privateEndings.contains(where: name.hasSuffix) { return true }
        guard content.count <= keyFileBytesMax else { return false }
        return hasDashes(content) && content.firstRange(of: keyMark) != nil
    }

    /// PEM has five dashes in a row, so every fourth byte finds two of them. Most files need no further search.
    private static func hasDashes(_ content: [UInt8]) -> Bool {
        unsafe content.withUnsafeBufferPointer { buffer in
            guard let bytes = buffer.baseAddress else { return false }
            let (count, dash): (Int, UInt8) = (buffer.count, UInt8(ascii: "-"))
            // A debug build takes ten times as long with a range.
            var index: Int = 1
            while index < count {
                if unsafe bytes[index] == dash, unsafe bytes[index - 1] == dash { return true }
                index += 4
            }
            return false
        }
    }
}
