/// Keeps the files of `persist.file` in the swarm's store.
struct PersistedFileFeature: DaemonFeature {
    private let node: NodeParts

    init(_ node: NodeParts) { self.node = node }

    func addCalls(to calls: ClusterCallServer) { PersistedFileCalls(view: node.view).add(to: calls) }
    func run(_ api: NodeAPI) async { await node.tasks.files.run() }
}
