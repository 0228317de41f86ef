import BuildPlanning
import SwarmCore

/// A Dockerfile or an ignore file in memory, with the links and folders that lead to it.
struct SmallFiles {
    private static let bytesMax: Int = 2 * Dockerfile.maximumBytes
    private static let eventsMax: Int = 1024
    private static let linksMax: Int = 40
    /// Builds that wait for their turn read these files too, so the list of a whole context would be too much.
    static let listLimits = FileTransfer.Limits(entries: 2 * eventsMax, nameBytes: 1 << 20)

    private var entries: [String: TarEntry] = [:]
    private var contents: [String: [UInt8]] = [:]
    private var names: [UInt32: String] = [:]
    private var total: (bytes: Int, events: Int) = (0, 0)

    mutating func receive(_ events: [ContextEvent]) throws(SwarmError) {
        for event in events {
            switch event {
            case .entry(let entry): entries[entry.name] = entry
            case .open(let file, let entry): (entries[entry.name], names[file]) = (entry, entry.name)
            case .data(let file, let bytes):
                contents[names[file] ?? "", default: []] += bytes
                total.bytes += bytes.count
            case .close: break
            }
        }
        total.events += events.count
        guard total.bytes <= Self.bytesMax, total.events <= Self.eventsMax else {
            throw SwarmError(
                .invalidArgument,
                "the Dockerfile or .dockerignore is a folder, or is larger than \(Dockerfile.maximumBytes >> 10) KiB")
        }
    }

    /// Whether the name is a link whose target the client did not send, as it is missing or outside the folder.
    func isBrokenLink(_ name: String) -> Bool { entries[name]?.kind == .symbolicLink && file(name) == nil }

    func text(_ name: String, maximumBytes: Int) throws(SwarmError) -> String? {
        guard let file = file(name) else { return nil }
        let bytes: [UInt8] = contents[file.kind == .hardLink ? file.target : file.name] ?? []
        guard bytes.count <= maximumBytes else {
            throw SwarmError(.invalidArgument, "\(name) is larger than \(maximumBytes >> 10) KiB")
        }
        return try UserText.decode(bytes, name: name, keepingLineEnds: true)
    }

    /// Follows links as the client does, for which the folder is the root.
    private func file(_ name: String) -> TarEntry? {
        var (found, rest, links): ([Substring], [Substring], Int) = ([], name.split(separator: "/").reversed(), 0)
        while let part = rest.popLast(), links <= Self.linksMax {
            if part == ".." { _ = found.popLast() } else if part != "." { found.append(part) }
            guard let link = entries[found.joined(separator: "/")], link.kind == .symbolicLink else { continue }
            found = link.target.hasPrefix("/") ? [] : found.dropLast()
            rest += link.target.split(separator: "/").reversed()
            links += 1
        }
        let entry: TarEntry? = links <= Self.linksMax ? entries[found.joined(separator: "/")] : nil
        return entry?.kind == .file || entry?.kind == .hardLink ? entry : nil
    }
}
