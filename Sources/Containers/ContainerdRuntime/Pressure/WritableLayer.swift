import FoundationEssentials
import Glibc
import HostSystem

/// The files that one container has written over its image. Every call blocks.
struct WritableLayer: Sendable {
    /// A layer that takes longer is never blamed.
    private static let measuringTime: Duration = .seconds(10)
    private static let maximumDescriptors: Int = 5000

    let directory: String
    let group: ResourceGroup

    var size: TreeSize? { TreeSize.of(directory, timeout: Self.measuringTime).map { $0 + unlinkedSize } }

    /// Of the files that are open and have no name, as temporary files are.
    private var unlinkedSize: TreeSize {
        var (blocks, left): ([ino_t: Int64], Int) = ([:], Self.maximumDescriptors)
        for process in group.processes where left > 0 {
            var (root, file) = (stat(), stat())
            guard unsafe stat("/proc/\(process)/root/", &root) == 0 else { continue }
            for name in SystemFile.names(in: "/proc/\(process)/fd").prefix(left) {
                left -= 1
                // Asking every open file would hang on a dead NFS server.
                let path: String = "/proc/\(process)/fd/\(name)"
                guard
                    (try? FileManager.default.destinationOfSymbolicLink(atPath: path))?.hasSuffix(" (deleted)") == true,
                    unsafe stat(path, &file) == 0, file.st_nlink == 0, file.st_dev == root.st_dev
                else { continue }
                blocks[file.st_ino] = Int64(file.st_blocks)
            }
        }
        return TreeSize(bytes: blocks.values.reduce(0, +) * 512, inodes: Int64(blocks.count))
    }

    /// Older files stay, so that `cp` can still rescue them.
    func deleteRecentFiles() { delete(["-cmin", "-10"]) }
    func deleteTemporaryFiles() { delete(["(", "-path", "./tmp/*", "-o", "-path", "./var/tmp/*", ")"]) }

    /// find follows none of the container's links. Character devices mark the image's files as deleted.
    private func delete(_ tests: [String]) {
        let arguments = ["--chdir", directory, "find", ".", "-xdev", "-mindepth", "1", "!", "-type", "c"] + tests
        _ = try? Program("/usr/bin/env", arguments + ["-delete"], environment: ["PATH=" + Program.systemPath]).start()
            .wait(timeout: .seconds(300), output: .keepFirst(0))
    }
}
