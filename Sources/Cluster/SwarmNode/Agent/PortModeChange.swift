import LoadBalancer

/// Decides who has a port that has gone from host mode to the routing mesh, while an old task still asks for it.
enum PortModeChange {
    /// All of a node's ports, each once. A serving task keeps its port until the mesh has a backend for it.
    static func merge(mesh: [PublishedPort], host: [PublishedPort]) -> [PublishedPort] {
        guard !host.isEmpty else { return mesh }
        let served: Set<PublishedPort.Key> = Set(host.filter { !$0.backends.isEmpty }.map(\.key))
        let kept: [PublishedPort] = mesh.filter { !$0.backends.isEmpty || !served.contains($0.key) }
        let taken: Set<PublishedPort.Key> = Set(kept.map(\.key))
        return kept + host.filter { !taken.contains($0.key) }
    }
}
