import Foundation
import Glibc
import Ports
import Testing

@testable import ContainerdRuntime

/// Layers as the kernel writes them: each is what a shell did in a mount of those before.
@Suite(.enabled(if: getuid() == 0, "needs root")) struct LayerComparisonTests {
    /// In memory, where an overlay can write whatever `/tmp` lies on.
    private final class Layers {
        private let base = "/dev/shm/swarm-layers-\(UUID().uuidString)"
        /// Topmost first.
        private(set) var all: [String] = []

        func add(_ script: String) throws {
            let (upper, work, root) = ("\(base)/\(all.count)", "\(base)/work-\(all.count)", "\(base)/root-\(all.count)")
            for path in [upper, work, root] {
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
            }
            if !all.isEmpty {
                let data = "lowerdir=\(all.joined(separator: ":")),upperdir=\(upper),workdir=\(work)"
                let status = mount("overlay", root, "overlay", 0, data)
                try #require(status == 0)
            }
            let shell = Process()
            shell.executableURL = URL(fileURLWithPath: "/bin/sh")
            shell.arguments = ["-ec", script]
            shell.currentDirectoryURL = URL(fileURLWithPath: all.isEmpty ? upper : root)
            try shell.run()
            shell.waitUntilExit()
            let status = all.isEmpty ? 0 : umount2(root, 0)
            #expect(status == 0)
            #expect(shell.terminationStatus == 0)
            all.insert(upper, at: 0)
        }

        /// Of the topmost layer, in the words of `docker diff`.
        func changes() async -> [String] {
            let letters: [PathChange.Kind: String] = [.modified: "C", .added: "A", .deleted: "D"]
            let layers = ContainerdRuntimeService.Layers(upper: all[0], lower: Array(all.dropFirst()))
            return await LayerComparison.changes(in: layers).map { "\(letters[$0.kind] ?? "") \($0.path)" }
        }

        deinit { try? FileManager.default.removeItem(atPath: base) }
    }

    @Test func `every directory above a change is listed, and nothing that was only touched`() async throws {
        let layers = Layers()
        try layers.add("mkdir -p etc tmp usr/local/bin var; echo 1 >etc/passwd; echo 1 >etc/group; echo 1 >var/old")
        try layers.add(
            """
            echo 2 >>etc/passwd; : >>etc/group; touch tmp; echo 1 >usr/local/bin/x; rm var/old
            mkdir new; echo 1 >new/f
            """)
        let changes = await layers.changes()
        #expect(
            changes == [
                "C /etc", "C /etc/passwd", "A /new", "A /new/f", "C /usr", "C /usr/local", "C /usr/local/bin",
                "A /usr/local/bin/x", "C /var", "D /var/old",
            ])
    }

    @Test func `a directory that was made anew lacks what it had`() async throws {
        let layers = Layers()
        try layers.add("mkdir -p www/deep; echo 1 >www/index; echo 1 >www/deep/f; mkdir gone; echo 1 >gone/f")
        try layers.add("rm -r www gone; mkdir -p www/deep; echo 1 >www/new")
        let changes = await layers.changes()
        #expect(changes == ["D /gone", "C /www", "C /www/deep", "D /www/deep/f", "D /www/index", "A /www/new"])
    }

    @Test func `what a layer between has removed is not seen through it`() async throws {
        let layers = Layers()
        try layers.add("mkdir a b c; echo 1 >a/f; echo 1 >b/f; echo 1 >c/f")
        try layers.add("rm -r a b; mkdir b")
        try layers.add("mkdir a; echo 1 >a/f; echo 1 >b/f; rm c/f")
        let changes = await layers.changes()
        #expect(changes == ["A /a", "A /a/f", "C /b", "A /b/f", "C /c", "D /c/f"])
    }
}
