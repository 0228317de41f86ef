package import Reports

extension EncryptionStatus {
    package init(_ directory: KeyDirectory, isUp: (String) -> Bool, hostname: (String) -> String) {
        let unfinished = Set(directory.unfinishedNodes(isUp: isUp))
        let nodes: [Node] = directory.reports.sorted { $0.key < $1.key }.compactMap { id, report in
            let key = report.node.keys.last
            guard key != nil || report.error != nil else { return nil }
            let working: State = unfinished.contains(id) ? .rotating : .ready
            let state: State = !isUp(id) ? .down : report.error == nil ? working : .failed
            var node = Node(id: id, hostname: hostname(id), state: state, address: report.node.address)
            (node.implementation, node.error) = (report.implementation, report.error)
            (node.generation, node.publicKey, node.port) = (key?.generation, key?.publicKey, key?.port)
            return node
        }
        self.init(generation: directory.generation.number, startedAt: directory.generation.startedAt, nodes: nodes)
    }
}
