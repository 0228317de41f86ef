import CDI
import FoundationEssentials
import Glibc
import Logging
import Ports
import SwarmCore
import SwarmModel
import Synchronization

/// Keeps the catalog of CDI devices in step with the files that describe them.
final class DeviceRegistry: Sendable {
    private static let maximumFiles: Int = 256

    private struct Source: Equatable {
        var bytes: [UInt8]?
        /// The last valid content. A file that is half written must not take devices from running tasks.
        var file: CDIFile?
        var error: String?
    }

    private struct Scan: Equatable {
        var sources: [String: Source] = [:]
        var missingNodes: Set<String> = []
        var problems: [String] = []
    }

    private let directories: [String]
    private let logger: Logger
    /// Held while files are read, so readers have a lock of their own.
    private let lastScan: Mutex<Scan?> = Mutex(nil)
    private let result: Mutex<(catalog: DeviceCatalog, inventory: DeviceInventory)>

    init(directories: [String], logger: Logger) {
        (self.directories, self.logger) = (directories, logger)
        result = Mutex((DeviceCatalog(), DeviceInventory()))
        refresh()
    }

    var catalog: DeviceCatalog { result.withLock { $0.catalog } }
    var inventory: DeviceInventory { result.withLock { $0.inventory } }

    /// Blocks while it reads the files.
    func refresh() {
        lastScan.withLock { last in
            var scan = Scan()
            let known: [String: Source] = last?.sources ?? [:]
            let files: [[CDIFile]] = directories.map { read($0, into: &scan, known: known) }
            scan.missingNodes = Set(files.joined().flatMap(\.requiredNodes))
                .filter { GatheredDevices.node(at: $0) == nil }
            guard scan != last else { return }
            last = scan
            publish(DeviceCatalog(files, missingNodes: scan.missingNodes), problems: scan.problems)
        }
    }

    private func publish(_ catalog: DeviceCatalog, problems: [String]) {
        let old: DeviceInventory = inventory
        var new = DeviceInventory()
        (new.directories, new.devices, new.problems) = (directories, catalog.offered, problems + catalog.problems)
        result.withLock { [new] in $0 = (catalog, new) }
        for problem in new.problems where !old.problems.contains(problem) {
            logger.warning("found a problem with CDI devices", metadata: ["error": "\(problem)"])
        }
        guard new.devices != old.devices else { return }
        logger.info("read the CDI devices", metadata: ["count": "\(new.devices.units.count)"])
    }

    private func read(_ directory: String, into scan: inout Scan, known: [String: Source]) -> [CDIFile] {
        var names: [String] = []
        do { names = try FileManager.default.contentsOfDirectory(atPath: directory) } catch {
            guard FileManager.default.fileExists(atPath: directory) else { return [] }
            scan.problems.append("cannot list the CDI directory \(directory)")
            names = known.keys.filter { $0.hasPrefix(directory + "/") }
                .map { String($0.dropFirst(directory.count + 1)) }
        }
        names = names.filter { name in [".json", ".yaml", ".yml"].contains { name.hasSuffix($0) } }.sorted()
        if names.count > Self.maximumFiles {
            scan.problems.append("\(directory) has more than \(Self.maximumFiles) CDI files; the others are ignored")
        }
        return names.prefix(Self.maximumFiles).compactMap { name in
            let path: String = directory + "/" + name
            let source: Source = Self.read(path, known: known[path] ?? Source())
            scan.sources[path] = source
            let consequence: String = source.file == nil ? "the file is ignored" : "its last valid content applies"
            if let error = source.error { scan.problems.append("\(error); \(consequence)") }
            return source.file
        }
    }

    private static func read(_ path: String, known: Source) -> Source {
        var about = stat()
        guard unsafe stat(path, &about) == 0, about.st_mode & S_IFMT == S_IFREG, about.st_size <= CDIFile.maximumBytes,
            let data = FileManager.default.contents(atPath: path)
        else {
            let error: String = "\(path): not a readable file of at most \(CDIFile.maximumBytes >> 20) MiB"
            return Source(file: known.file, error: error)
        }
        let bytes: [UInt8] = Array(data)
        guard bytes != known.bytes else { return known }
        do { return Source(bytes: bytes, file: try CDIFile(bytes, path: path)) } catch {
            return Source(bytes: bytes, file: known.file, error: error.message)
        }
    }
}
