package import Ports
import SwarmModel

extension ContainerInfo {
    /// The paths of its volumes that only its image has asked for. They go into the swarm's log, so they are limited.
    package var imageVolumes: [String] {
        guard let spec = request?.spec else { return [] }
        let asked: Set<String> = Set((spec.mounts ?? []).map(\.mountPoint))
        let paths: [String] = mounts.filter { $0.type == "volume" }.map { ContainerPath.normalized($0.destination) }
        return paths.filter { !asked.contains($0) }.sorted().prefix(16).map { String($0.prefix(256)) }
    }
}
