import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import HostSystem
import SwarmCore
import SwiftProtobuf

/// The root file system of a trial container: a writable layer on an image's layer, both made by containerd.
struct TrialLayers: Sendable {
    private static let (unpacked, lower, upper) = ("unpacked", "lower", "upper")
    /// Only this keeps containerd's collector away.
    private static let labels = ["containerd.io/gc.root": "swarmd"]

    let client: ContainerdClient

    func make() async throws(SwarmError) -> [Containerd_Types_Mount] {
        guard let directory = try await prepare(Self.unpacked, parent: "").first?.source else {
            throw SwarmError(.internal, "containerd made a layer without a directory")
        }
        try Directory.make(directory + "/folder")
        try InPlaceFile.write("", to: directory + "/file", syncs: false)
        try await containerdOnce("Snapshots.Commit") {
            _ = try await client.snapshots.commit(
                .with {
                    ($0.snapshotter, $0.labels) = (ImageService.snapshotter, Self.labels)
                    ($0.name, $0.key) = (Self.lower, Self.unpacked)
                }, options: ContainerdClient.quick)
        }
        return try await prepare(Self.upper, parent: Self.lower)
    }

    private func prepare(_ key: String, parent: String) async throws(SwarmError) -> [Containerd_Types_Mount] {
        try await client.prepareSnapshot(
            .with {
                ($0.snapshotter, $0.labels) = (ImageService.snapshotter, Self.labels)
                ($0.key, $0.parent) = (key, parent)
            })
    }

    /// Mounts the layers at `root` for a moment, changes the image's files, and returns what failed. It blocks.
    ///
    /// The mount alone proves little: on ZFS before 2.2 it succeeds, and containers then cannot rename a file.
    static func failure(of mounts: [Containerd_Types_Mount], at root: String) -> String? {
        func failure(_ action: String, _ number: Int32 = errno) -> String { "cannot \(action): \(SystemError(number))" }
        guard let layers = mounts.first else { return nil }
        let options = layers.options.filter { $0 != "rw" }.joined(separator: ",")
        guard unsafe mount(layers.source, root, layers.type, 0, options) == 0 else { return failure("mount one") }
        defer { unsafe umount2(root, Int32(MNT_DETACH)) }
        guard unsafe truncate(root + "/file", 1) == 0 else { return failure("write to a file") }
        guard unsafe rename(root + "/file", root + "/renamed") == 0 else { return failure("rename a file") }
        guard unsafe rmdir(root + "/folder") == 0, unsafe mkdir(root + "/folder", 0o755) == 0 else {
            return failure("replace a folder")
        }
        return nil
    }

    func remove() async {
        for key in [Self.upper, Self.lower, Self.unpacked] {
            // Absence is what is wanted, and anything else is tried again before the next trial.
            try? await containerdOnce("Snapshots.Remove") {
                _ = try await client.snapshots.remove(
                    .with { ($0.snapshotter, $0.key) = (ImageService.snapshotter, key) },
                    options: ContainerdClient.quick)
            }
        }
    }
}
