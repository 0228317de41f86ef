import Archives
import FoundationEssentials
import Glibc
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite final class TaskArchiveTests {
    private let root = "/tmp/swarm-archive-\(UInt64.random(in: 0 ... .max))"

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func pack(_ entries: TarEntry...) throws -> [UInt8] {
        try entries.flatMap { try TarEncoder.header($0) } + TarEncoder.end
    }

    private func status(_ path: String) -> stat {
        var found = stat()
        _ = lstat(path, &found)
        return found
    }

    @Test func `two archives make one folder, whose closed files belong to the container's user`() throws {
        let folder = TarEntry(name: "site", kind: .folder, mode: 0o755)
        let parts = [
            try pack(folder, TarEntry(name: "site/run", kind: .file, mode: 0o4755)),
            try pack(folder, TarEntry(name: "site/key", kind: .file, mode: 0o600)),
        ]
        let archive = try TaskArchive(parts, in: root, user: (70, 71), isForVolume: false)
        let (run, key) = (status(archive.path + "/run"), status(archive.path + "/key"))
        #expect(archive.isFolder && run.st_mode & 0o7777 == 0o755 && run.st_uid == 0 && run.st_mtim.tv_sec > 0)
        #expect(key.st_mode & 0o7777 == 0o600 && key.st_uid == 70 && key.st_gid == 71)
    }

    @Test(arguments: [
        ["link"], ["site/", "other/"], ["site/", "site/a/b"], ["site/", "site/link", "site/link/a"], ["site/", "../a"],
        ["site/", "site/a", "site/a"], [],
    ])
    func `an archive that is not one plain tree is refused`(names: [String]) throws {
        let bytes = try names.flatMap { name in
            var entry = TarEntry(name: name, kind: name.hasSuffix("/") ? .folder : .file)
            if name.hasSuffix("link") { (entry.kind, entry.target) = (.symbolicLink, root) }
            return try TarEncoder.header(entry)
        }
        #expect(throws: SwarmError.self) {
            try TaskArchive([bytes + TarEncoder.end], in: root, user: (0, 0), isForVolume: false)
        }
    }

    @Test func `only a path with content counts as filled`() throws {
        for folder in ["bare/inner", "full/inner"] { try Directory.make("\(root)/\(folder)") }
        for (name, text) in ["bare/.gitignore": "*", "bare/inner/log": "", "full/inner/row": "a", "none": ""] {
            try Data(text.utf8).write(to: URL(filePath: "\(root)/\(name)"))
        }
        let paths = ["bare", "full", "full/inner/row", "none", "missing"].map { "\(root)/\($0)" }
        #expect(FilledPath.find(among: paths).map(\.path) == [paths[1], paths[2]])
    }
}
