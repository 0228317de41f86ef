import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
package import Ports
package import SwarmCore
import SwiftProtobuf

/// What a container has written over its image.
extension ContainerdRuntimeService {
    package func writtenBytes(_ containerID: String) async throws(SwarmError) -> Int64 {
        // containerd counts directories and blocks, too; Docker's users know the size of the files alone.
        await Self.fileBytes(under: try await layers(of: containerID).upper)
    }

    package func changes(_ containerID: String) async throws(SwarmError) -> [PathChange] {
        await LayerComparison.changes(in: try await layers(of: containerID))
    }

    /// The directories of an overlay mount; `upper` has what the container wrote.
    struct Layers: Sendable {
        var upper = ""
        var lower: [String] = []
    }

    func layers(of containerID: String) async throws(SwarmError) -> Layers {
        _ = try table.record(of: containerID)
        let mounts = try await client.snapshotMounts(of: containerID)
        var layers = Layers()
        for option in mounts.flatMap(\.options) {
            if option.hasPrefix("upperdir=") { layers.upper = String(option.dropFirst(9)) }
            if option.hasPrefix("lowerdir=") {
                layers.lower = option.dropFirst(9).split(separator: ":").map(String.init)
            }
        }
        return layers
    }

    /// Off this actor, and with a pause after each directory: a large tree takes its time.
    @concurrent private static func fileBytes(under path: String) async -> Int64 {
        guard !path.isEmpty else { return 0 }
        var (total, folders): (Int64, [String]) = (0, [path])
        while let folder = folders.popLast() {
            for name in (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [] {
                let child = folder + "/" + name
                // What goes away meanwhile does not count.
                guard let about = LayerComparison.status(child) else { continue }
                switch about.st_mode & S_IFMT {
                case S_IFDIR: folders.append(child)
                case S_IFREG: total += min(Int64(about.st_size), .max - total)
                default: break
                }
            }
            await Task.yield()
        }
        return total
    }
}
