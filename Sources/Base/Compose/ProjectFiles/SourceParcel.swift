import Archives
import SwarmCore
import SwarmModel

/// The content of one config or secret that carries a source, or its private part.
struct SourceParcel {
    var bytes: [UInt8]
    var isSecret: Bool
    /// A single file that everybody may read needs no archive, and has this mode.
    var plainMode: UInt32?
}

/// Packs a source so that every checkout of one commit gives the same bytes.
struct SourcePacker {
    let source: ProjectSource
    let tree: SourceTree
    let checkout: Checkout
    /// If set, the files count as made with this umask.
    var umask: UInt32?

    /// A config with the public files, and a secret with the private ones.
    func files() throws(SwarmError) -> [SourceParcel] {
        try requireSendable(limit: StackLimits.configBytesMax + StackLimits.secretBytesMax)
        var (open, closed): ([UInt8], [UInt8]) = ([], [])
        var (closedFolders, closedAbove): (Set<String>, Set<String>) = ([], [])
        var folders: [String: TarEntry] = [:]
        let hidesIgnored: Bool = checkout.hidesIgnoredFiles(of: tree)
        for item in tree.items {
            let content: [UInt8] = try content(of: item)
            let entry: TarEntry = entry(for: item, sizeBytes: content.count, isData: false)
            let parent: String = FilePath.parent(of: entry.name)
            let isPrivate: Bool =
                closedFolders.contains(parent) || checkout.isPrivate(item, content: content, ifIgnored: hidesIgnored)
            if item.name.isEmpty, !content.isEmpty, entry.mode & 0o004 != 0 {
                return [try checked(SourceParcel(bytes: content, isSecret: isPrivate, plainMode: entry.mode))]
            }
            if entry.kind == .folder { folders[entry.name] = entry }
            guard isPrivate else {
                try Self.append(entry, content, to: &open)
                continue
            }
            let above: [TarEntry] = Array(
                sequence(first: parent, next: { $0 == "." ? nil : FilePath.parent(of: $0) })
            )
            .compactMap { folders[$0] }
            for folder in above.reversed() where closedAbove.insert(folder.name).inserted {
                try Self.append(folder, [], to: &closed)
            }
            try Self.append(entry, content, to: &closed)
            if entry.kind == .folder { _ = (closedFolders.insert(entry.name), closedAbove.insert(entry.name)) }
        }
        var parcels: [SourceParcel] = []
        for (bytes, isSecret) in [(open, false), (closed, true)] where !bytes.isEmpty {
            parcels.append(try checked(SourceParcel(bytes: bytes + TarEncoder.end, isSecret: isSecret)))
        }
        return parcels
    }

    /// What fills the source's volume once. It is a secret if it has content, and nil for a plain empty folder.
    func seed(isFile: Bool) throws(SwarmError) -> SourceParcel? {
        try requireSendable(limit: StackLimits.secretBytesMax)
        var bytes: [UInt8] = []
        let items: [SourceTree.Item] = tree.items.filter { !$0.isPlaceholder }
        if let top = items.first {
            let isPlain: Bool = !checkout.hasOtherOwner(top) && top.entry.mode & 0o002 == 0
            if !isFile, items.count == 1, isPlain { return nil }
        } else {
            guard isFile else { return nil }
            bytes = try TarEncoder.file(source.name, mode: 0o600, content: [])
        }
        for item in items {
            let content: [UInt8] = try content(of: item)
            try Self.append(entry(for: item, sizeBytes: content.count, isData: true), content, to: &bytes)
        }
        return try checked(SourceParcel(bytes: bytes + TarEncoder.end, isSecret: tree.hasContent))
    }

    private func content(of item: SourceTree.Item) throws(SwarmError) -> [UInt8] {
        guard item.entry.kind == .file else { return [] }
        return try checkout.folder.read(item.path, atMost: StackLimits.configBytesMax)
    }

    /// The node gives an entry of root to the container's user, if that user could not use it otherwise.
    private func entry(for item: SourceTree.Item, sizeBytes: Int, isData: Bool) -> TarEntry {
        let top: String = source.relative == "." || source.relative.hasSuffix("..") ? "project" : source.name
        var entry = TarEntry(name: item.name.isEmpty ? top : top + "/" + item.name, kind: .file)
        // A umask changes the rights of the group and of others, so they follow from the owner's.
        let own: UInt32 = item.entry.mode & 0o700
        let open: UInt32 = own | (own & 0o500) >> 3 | (own & 0o500) >> 6
        let isExact: Bool = umask == nil && (checkout.isRestricted(item) || isData && item.entry.mode & 0o002 != 0)
        entry.mode = isExact ? item.entry.mode & 0o777 : open & ~(umask ?? 0)
        // Traefik refuses a store that others may read.
        if isData, Checkout.isCertificateStore(item.lastName) { entry.mode = 0o600 }
        if isExact || isData, checkout.hasOtherOwner(item) {
            (entry.uid, entry.gid) = (Int64(item.entry.uid), Int64(item.entry.gid))
        }
        switch item.entry.kind {
        case .folder: entry.kind = .folder
        case .link(let target): (entry.kind, entry.target, entry.mode) = (.symbolicLink, target, 0o777)
        case .file, .special: entry.sizeBytes = Int64(sizeBytes)
        }
        return entry
    }

    private static func append(_ entry: TarEntry, _ content: [UInt8], to bytes: inout [UInt8]) throws(SwarmError) {
        bytes += try TarEncoder.header(entry)
        bytes += content
        bytes += TarEncoder.padding(after: entry.sizeBytes)
    }

    // MARK: Refusals

    private func requireSendable(limit: Int) throws(SwarmError) {
        let bind: String = "or keep it on the nodes with \(MountChoice.bind.key)"
        switch tree.obstacle {
        case .leavesProject(let link, let target):
            let subject: String = link.isEmpty ? source.shown : "\(source.shown)/\(link)"
            throw SwarmError(
                .invalidArgument,
                "\(subject) is a link to \(target), outside the project, so it is not sent. Replace the link with a "
                    + "copy, \(bind)")
        case .unreadable(let error):
            throw SwarmError(error.code, "\(source.shown) cannot be sent: \(error.description). Correct that, \(bind)")
        case .tooMany:
            throw tooLarge("has more than \(StackLimits.projectFilesMax) files and \(Self.size(tree.sizeBytes))")
        case nil: break
        }
        if let special = tree.items.first(where: { $0.entry.kind == .special }) {
            throw SwarmError(
                .invalidArgument,
                "\(special.path) is a socket, a pipe or a device, which cannot be sent. Remove it, \(bind)")
        }
        let isOneFile: Bool = tree.top?.kind == .file
        guard tree.sizeBytes <= (isOneFile ? min(limit, StackLimits.configBytesMax) : limit) else {
            throw tooLarge("has \(Self.size(tree.sizeBytes))")
        }
    }

    private func checked(_ parcel: SourceParcel) throws(SwarmError) -> SourceParcel {
        guard parcel.bytes.count > (parcel.isSecret ? StackLimits.secretBytesMax : StackLimits.configBytesMax) else {
            return parcel
        }
        let part: String = parcel.isSecret ? "as a secret" : "as an archive"
        throw tooLarge("has \(Self.size(tree.sizeBytes)), and takes \(Self.size(Int64(parcel.bytes.count))) \(part)")
    }

    private func tooLarge(_ size: String) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "\(source.shown) is too large to send: it \(size). The limit is 1,000 KiB, and 500 KiB for private files "
                + "and data. Copy it into an image with `build`, use a named volume, or put it on the nodes and bind "
                + "it with \(MountChoice.bind.key)")
    }

    private static func size(_ bytes: Int64) -> String {
        let tenths: Int64 = (bytes / 1024 * 10 + 512) / 1024
        return bytes < 2 << 20 ? "\((bytes + 1023) / 1024) KiB" : "\(tenths / 10).\(tenths % 10) MiB"
    }
}
