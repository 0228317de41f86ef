import Compose
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

extension StackDisk: ProjectFolder {
    var isUpload: Bool { false }

    func entry(at path: String) throws(SwarmError) -> FolderEntry? {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else {
            guard errno != ENOENT, errno != ENOTDIR else { return nil }
            throw SwarmError(.permissionDenied, "\(path): \(SystemError(errno))")
        }
        let kind: FolderEntry.Kind =
            switch status.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .folder
            case S_IFLNK: .link((try? FileManager.default.destinationOfSymbolicLink(atPath: path)) ?? "")
            default: .special
            }
        var entry = FolderEntry(kind, mode: status.st_mode & 0o777, sizeBytes: Int64(status.st_size))
        (entry.uid, entry.gid, entry.modified) = (status.st_uid, status.st_gid, Int64(status.st_mtim.tv_sec))
        return entry
    }

    func names(in folder: String) throws(SwarmError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: folder) } catch {
            throw SwarmError(.permissionDenied, "the folder \(folder) cannot be listed")
        }
    }

    func gitListing(of paths: [String], in directory: String) -> GitListing? {
        let folders = sequence(first: directory) {
            $0.isEmpty ? nil : String($0[..<($0.lastIndex(of: "/") ?? $0.startIndex)])
        }
        guard let root = folders.first(where: { unsafe access($0 + "/.git", F_OK) == 0 }) else { return nil }
        let roots: [String] = paths.filter { ($0 + "/").hasPrefix(root + "/") }
        // Git would not search another user's checkout, whose settings could name a program to run. So that is off.
        let options: [String] = [
            "-C", root + "/", "--git-dir=.git", "--work-tree=.", "--literal-pathspecs", "-c", "core.fsmonitor=false",
        ]
        let command: [String] = ["ls-files", "-z", "-t", "--cached", "--others", "--exclude-standard", "--"]
        var git = Program("git", options + command + roots, environment: nil)
        git.errors = .null
        guard !roots.isEmpty, let outcome = try? git.start().wait(timeout: .seconds(30), output: .killAbove(64 << 20)),
            outcome.succeeded, !outcome.output.isEmpty
        else { return nil }
        var (tracked, untracked): ([String], [String]) = ([], [])
        for line in outcome.output.split(separator: 0) {
            let name = line.last == UInt8(ascii: "/") ? line.dropFirst(2).dropLast() : line.dropFirst(2)
            let path: String = root + "/" + String(decoding: name, as: UTF8.self)
            if line.first == UInt8(ascii: "?") { untracked.append(path) } else { tracked.append(path) }
        }
        return GitListing(roots: roots, tracked: tracked, untracked: untracked)
    }
}
