import Glibc
import HostSystem
package import SwarmCore

/// `docker export`: a container's file system as it stands, whether it runs or not.
extension ContainerdRuntimeService {
    package func export(
        _ containerID: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError) {
        let layers = try await layers(of: containerID)
        let root = configuration.runDirectory + "/trees/\(containerID)-\(UInt32.random(in: 0 ... .max))"
        try Directory.make(root)
        // What the container writes is one more layer to be read: its own mount alone may write there. An index would
        // claim that layer for one mount.
        let data = "index=off,lowerdir=" + ([layers.upper] + layers.lower).joined(separator: ":")
        guard unsafe Glibc.mount("overlay", root, "overlay", UInt(MS_RDONLY), shortened(data)) == 0 else {
            let failure = errno
            unmountTree(root)
            throw SwarmError(
                .internal, "cannot mount the file system of container \(containerID): \(SystemError(failure))")
        }
        defer { unmountTree(root) }
        do {
            try await ContainerTree(root: root).readAll(to: deliver)
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.unknown, "cannot export container \(containerID)", cause: "\(error)")
        }
    }
}
