import FoundationEssentials
import Glibc
import HostSystem
package import Logging
package import SwarmCore

/// The step of the node's migration that converts containers' logs. The containers may be running.
package struct ContainerMigration {
    /// The keeper goes on rotating a running container's log, and renames each file over the next higher number.
    private static let ageGap = 100

    private let files: ContainerRecordFiles
    private let parent: String

    package init(dataDirectory: String, runDirectory: String, logger: Logger) {
        files = ContainerRecordFiles(
            configuration: RuntimeConfiguration(dataDirectory: dataDirectory, runDirectory: runDirectory),
            logger: logger)
        parent = dataDirectory + "/containers"
    }

    /// Makes `log`, `log.1` and so on, which release 0.1 wrote, the oldest rotated files of the container's log.
    ///
    /// The newest file moves first, so the order is right after every rename.
    package func moveLogs() throws(SwarmError) {
        try forEachContainer { id throws(SwarmError) in
            let directory = parent + "/" + id
            let ages = Self.ages(of: directory + "/log")
            guard !ages.isEmpty, let record = try files.read(of: id) else { return }
            let path = LogStore.preparePath(of: record, in: directory)
            var newAge = Self.ages(of: path).last ?? 0
            for age in ages {
                newAge += Self.ageGap
                let source = directory + (age == 0 ? "/log" : "/log.\(age)")
                guard unsafe rename(source, "\(path).\(newAge)") == 0 else {
                    throw SwarmError(.internal, "cannot move \(source) to \(path).\(newAge): \(SystemError(errno))")
                }
            }
        }
    }

    /// One container's failure does not hold up the others. The first is thrown at the end.
    private func forEachContainer(_ convert: (String) throws(SwarmError) -> Void) throws(SwarmError) {
        var failure: SwarmError?
        for id in (try? Directory.names(in: parent)) ?? [] {
            do throws(SwarmError) { try convert(id) } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    /// The numbers of the files of the log at `path`, newest first. The current file has 0.
    private static func ages(of path: String) -> [Int] {
        let file = URL(filePath: path)
        let names = (try? Directory.names(in: file.deletingLastPathComponent().path)) ?? []
        let prefix = file.lastPathComponent + "."
        return names.map { $0 + ".0" }.filter { $0.hasPrefix(prefix) }
            .compactMap { Int32($0.dropFirst(prefix.count).prefix { $0 != "." }).map(Int.init) }.sorted()
    }
}
