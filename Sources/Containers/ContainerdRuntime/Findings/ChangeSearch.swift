import Glibc
import SwarmCore
import SwarmModel

/// Searches a mount's files for one that has changed. Their times do not say who has changed it.
struct ChangeSearch {
    enum Outcome { case changed, unchanged, unfinished }

    var since: Timestamp
    /// The search ends after so many entries.
    var limit: Int
    /// Whether a file counts that has kept an older modification time, as after `tar`, but also after `chown`.
    var countsStatusChanges: Bool
    /// Whether anything but a regular file counts.
    var countsDirectories: Bool
    /// The paths, such as `/a/b`, that the container has other mounts on. The runtime may have created them.
    var covered: [String] = []

    /// It may block.
    func run(in path: String) -> Outcome {
        var top = stat()
        guard unsafe stat(path, &top) == 0 else { return .unchanged }
        if isChanged(top, at: "") { return .changed }
        guard top.isDirectory else { return .unchanged }
        var left: Int = limit
        do throws(FileError) {
            return try search(OpenDirectory(path: path), at: "", depth: 0, left: &left)
        } catch { return .unfinished }
    }

    private func search(_ directory: OpenDirectory, at path: String, depth: Int, left: inout Int) throws(FileError)
        -> Outcome
    {
        guard depth < OpenDirectory.depthMax else { return .unfinished }
        var below: [FileName] = []
        for name in try directory.names(limit: left + 1) {
            left -= 1
            guard left >= 0 else { return .unfinished }
            let place: String = "\(path)/\(name)"
            guard !covered.contains(place), let status = try directory.status(of: name) else { continue }
            if isChanged(status, at: place) { return .changed }
            if status.isDirectory, !MountTable.contains("/proc/self/fd/\(directory.descriptor)/\(name)") {
                below.append(name)
            }
        }
        for name in below {
            let outcome: Outcome = try search(
                directory.directory(name), at: "\(path)/\(name)", depth: depth + 1, left: &left)
            guard outcome == .unchanged else { return outcome }
        }
        return .unchanged
    }

    private func isChanged(_ status: stat, at path: String) -> Bool {
        if status.isRegularFile, countsStatusChanges { return Timestamp(status.st_ctim) > since }
        return (status.isRegularFile || countsDirectories) && status.isModified(after: since)
            && !covered.contains { ContainerPath.isPath($0, in: path) }
    }
}

extension stat {
    var isRegularFile: Bool { st_mode & S_IFMT == S_IFREG }

    /// An image's file may be dated in the future, which the time of a status change never is.
    func isModified(after time: Timestamp) -> Bool { min(Timestamp(st_mtim), Timestamp(st_ctim)) > time }
}

extension Timestamp {
    init(_ time: timespec) {
        let seconds: Int64 = min(max(Int64(time.tv_sec), 0), .max / 1_000_000_000 - 1)
        self.init(nanoseconds: seconds * 1_000_000_000 + Int64(time.tv_nsec))
    }
}
