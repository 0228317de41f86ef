import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// The layers under a container, as containerd says to mount them.
struct SnapshotMounts: Sendable {
    var proto: [Containerd_Types_Mount]

    /// Directories of the image's layers, topmost first.
    var lowerDirectories: [String] {
        let options = proto.first?.options ?? []
        guard let lower = options.first(where: { $0.hasPrefix("lowerdir=") }) else { return [] }
        return lower.dropFirst("lowerdir=".count).split(separator: ":").map(String.init)
    }

    /// Where the changes to an active snapshot go. One without a parent is a plain directory.
    var writableDirectory: String? {
        guard let mount = proto.first, mount.type != "bind" else { return proto.first?.source }
        return mount.options.first { $0.hasPrefix("upperdir=") }.map { String($0.dropFirst("upperdir=".count)) }
    }

    func writeMarkerFiles() throws(SwarmError) {
        guard let option = proto.first?.options.first(where: { $0.hasPrefix("upperdir=") }) else { return }
        do throws(FileError) {
            try MarkerFiles.write(toUpper: String(option.dropFirst("upperdir=".count)), lower: lowerDirectories)
        } catch {
            throw SwarmError(.resourceExhausted, "failed to prepare the container's file system: \(error)")
        }
    }
}

extension UserLookup {
    init(image: ResolvedImage, lowerDirectories: [String]) {
        self.init(
            passwd: Self.file("etc/passwd", in: lowerDirectories),
            group: Self.file("etc/group", in: lowerDirectories))
    }

    /// A file of the image's top-most layer that has it; never through a symbolic link, which could lead to
    /// the host.
    private static func file(_ path: String, in layers: [String]) -> String {
        for layer in layers {
            var whole = layer
            var isPlain = true
            for part in path.split(separator: "/") {
                whole += "/" + part
                var status = stat()
                guard unsafe lstat(whole, &status) == 0, status.st_mode & S_IFMT != S_IFLNK else {
                    isPlain = false
                    break
                }
            }
            if isPlain { return text(path, layer) }
        }
        return ""
    }
}

/// What a container finds in its file system besides its image.
extension ContainerdRuntimeService {
    func directory(of id: String) -> String { configuration.dataDirectory + "/containers/" + id }
    func pipeDirectory(of id: String) -> String { configuration.runDirectory + "/io/" + id }
    func secretDirectory(of id: String) -> String { configuration.runDirectory + "/secrets/" + id }

    func makeFiles(for request: ContainerRequest, in directory: String) async throws(SwarmError) {
        try Directory.make(directory)
        let hostname = request.spec.hostname ?? String(request.id.prefix(12))
        // A task's container never starts again after a reboot, so its files need not survive one.
        let syncs = request.standalone != nil
        try InPlaceFile.write(hostname + "\n", to: directory + "/hostname", syncs: syncs)
        try writeHosts(request.hosts, in: directory, syncs: syncs)
        let resolver =
            request.resolvConf
            ?? (try? String(contentsOf: URL(filePath: "/etc/resolv.conf"), encoding: .utf8))
        try InPlaceFile.write(resolver ?? "", to: directory + "/resolv.conf", syncs: syncs)
        try writeTaskFiles(request)
    }

    /// In place, since a running container has the file mounted.
    func writeHosts(_ hosts: [String], in directory: String, syncs: Bool = true) throws(SwarmError) {
        let fixed = [
            "127.0.0.1\tlocalhost", "::1\tlocalhost ip6-localhost ip6-loopback", "fe00::0\tip6-localnet",
            "ff00::0\tip6-mcastprefix", "ff02::1\tip6-allnodes", "ff02::2\tip6-allrouters",
        ]
        let own = hosts.map { entry in
            entry.split(separator: " ", maxSplits: 1).joined(separator: "\t")
        }
        try InPlaceFile.write((fixed + own).joined(separator: "\n") + "\n", to: directory + "/hosts", syncs: syncs)
    }

    /// Secrets and configs on a tmpfs of their own: nothing of them reaches a disk, and they outlive swarmd.
    private func writeTaskFiles(_ request: ContainerRequest) throws(SwarmError) {
        guard !request.files.isEmpty else { return }
        let place = secretDirectory(of: request.id)
        try Directory.make(place)
        // A config may be a program.
        let flags = UInt(MS_NOSUID | MS_NODEV)
        guard unsafe mount("tmpfs", place, "tmpfs", flags, "mode=0755") == 0 else {
            throw SwarmError(
                .internal, "cannot mount a tmpfs for secrets and configs on \(place): \(SystemError(errno))")
        }
        for (index, file) in request.files.enumerated() where !file.isArchive {
            let path = "\(place)/\(index)"
            do {
                try Data(file.data).write(to: URL(filePath: path))
            } catch {
                throw SwarmError(.resourceExhausted, "cannot write \(path)", cause: "\(error)")
            }
            guard unsafe chown(path, file.uid, file.gid) == 0, unsafe chmod(path, file.mode & 0o7777) == 0
            else {
                throw SwarmError(.internal, "cannot set owner and mode of \(file.path): \(SystemError(errno))")
            }
        }
    }

    func prepareSnapshot(_ id: String, parent: String) async throws(SwarmError) -> SnapshotMounts {
        let mounts = try await client.prepareSnapshot(
            .with {
                $0.snapshotter = ImageService.snapshotter
                $0.key = id
                $0.parent = parent
                // Until the container's record names it, only this keeps the collector away.
                $0.labels = ["containerd.io/gc.root": "swarmd"]
            })
        return SnapshotMounts(proto: mounts)
    }
}
