import ContainerdAPI
import GRPCCore
import Glibc
import HostSystem
package import Ports
package import SwarmCore
import SwiftProtobuf

/// What a container has written over its image.
extension ContainerdRuntimeService {
    package func writtenBytes(_ containerID: String) async throws(SwarmError) -> Int64 {
        // containerd counts directories and blocks, too; Docker's users know the size of the files alone.
        await TreeSize.fileBytes(under: try await layers(of: containerID).upper)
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
}
