import Glibc
import Testing

@testable import ContainerdRuntime

@Suite(.enabled(if: getuid() == 0, "needs root")) struct VolumeSeederTests {
    private let scratch: ScratchDirectory

    init() throws {
        scratch = try ScratchDirectory()
        scratch.shell("mkdir -p image/sub volume; echo one >image/a; echo two >image/sub/b; chown 7:8 image")
    }

    private func seed(as identity: String = "node1", whileOpeningSource: () -> Void = {}) throws {
        let seeder = VolumeSeeder(
            volume: try OpenDirectory(path: scratch.path + "/volume"), identity: identity,
            metadata: MetadataCopy(isBestEffort: false))
        try seeder.seed { () throws(FileError) -> OpenDirectory? in
            whileOpeningSource()
            return try OpenDirectory(path: scratch.path + "/image")
        }
    }

    private var contents: String { scratch.shell("cd volume; find . -mindepth 1 | sort; stat -c %u:%g .") }
    private static let complete = "./a ./sub ./sub/b 7:8"

    @Test func `a copy keeps owners, modes, times, links, special files and extended attributes`() throws {
        let output = scratch.shell(
            """
            cd image; chmod 2750 .; chown 5:6 a; chmod 4711 a; ln a sub/hard; ln -s /etc/passwd link; mkfifo -m 666 fifo
            touch "$(printf 'not\\377utf8')"; touch -h -d @1000000 a sub link
            python3 -c 'import os; os.setxattr("a", "user.note", b"kept")'
            """)
        #expect(output == "")
        try seed()
        let listing = "find . -mindepth 1 -printf '%p %y %m %U:%G %n %l %T@ \\n' | sort; stat -c '%a %u:%g' ."
        #expect(scratch.shell("cd volume; " + listing) == scratch.shell("cd image; " + listing))
        #expect(scratch.shell("python3 -c 'import os; print(os.getxattr(\"volume/a\", \"user.note\"))'") == "b'kept'")
    }

    @Test func `a volume with any file is left alone`() throws {
        scratch.shell("touch volume/.mine")
        try seed()
        #expect(contents == "./.mine 0:0")
    }

    private func markMountPoints() throws {
        scratch.shell("chown 5:6 image/sub; mkdir volume/sub volume/cache; touch volume/a volume/sub/own")
        let volume = try OpenDirectory(path: scratch.path + "/volume")
        for name in ["a", "cache", "sub/own"] { MountPlaceholder.mark(FileName(name), in: volume) }
    }

    @Test func `a volume with only mount points is filled around them, and they keep their inodes`() throws {
        try markMountPoints()
        let inodes = "stat -c %i volume/a volume/cache volume/sub/own"
        let before = scratch.shell(inodes)
        try seed()
        #expect(contents == "./a ./cache ./sub ./sub/b ./sub/own 7:8")
        #expect(scratch.shell("cat volume/a; stat -c %u:%g volume/sub") == "one 5:6")
        #expect(scratch.shell(inodes) == before)
    }

    @Test(arguments: ["echo mine >volume/a", "touch volume/cache/x", "mkdir volume/sub/x"])
    func `a mount point that a task has written to is data`(write: String) throws {
        try markMountPoints()
        scratch.shell(write)
        let before = contents
        try seed()
        #expect(contents == before)
    }

    @Test func `an empty image directory still gives the volume its owner`() throws {
        scratch.shell("rm -r image/*")
        try seed()
        #expect(contents == "7:8")
    }

    @Test(arguments: ["node1", "node2"])
    func `a copy that was interrupted before its commit is discarded`(crashed: String) throws {
        scratch.shell("mkdir volume/.swarmd-seed-\(crashed); echo o >volume/.swarmd-seed-\(crashed)/a")
        try seed()
        #expect(contents == Self.complete)
        #expect(scratch.shell("cat volume/a") == "one")
    }

    @Test func `a copy that was interrupted after its commit is completed without replacing files`() throws {
        scratch.shell("cp -a image volume/.swarmd-seeded; echo mine >volume/a")
        try seed()
        #expect(contents == Self.complete)
        #expect(scratch.shell("cat volume/a") == "mine")
    }

    @Test func `a node that loses the race does not bring back a file that the winner's task deleted`() throws {
        try seed {
            try? seed(as: "node2")
            scratch.shell("rm volume/a")
        }
        #expect(contents == "./sub ./sub/b 7:8")
    }

    @Test func `a failed copy leaves the volume empty`() throws {
        scratch.shell("mount -t tmpfs -o size=64k tmpfs volume; head -c 200000 /dev/zero >image/sub/big")
        defer { scratch.shell("umount volume") }
        let error = #expect(throws: FileError.self) { try seed() }
        #expect(error?.number == ENOSPC)
        #expect(contents == "0:0")
    }
}
