package import Store
package import SwarmCore
import SwarmModel

/// Rejects a client's change that would take an object or the swarm beyond a ``SwarmLimit``.
package struct LimitCheck {
    let store: ObjectStore

    package init(store: ObjectStore) { self.store = store }

    package func check(_ action: StoreAction) throws(SwarmError) {
        switch action {
        case .create(let object), .update(let object): try check(object)
        case .remove: return
        }
    }

    private func check(_ object: StoreObject) throws(SwarmError) {
        switch object {
        case .service(let service): try check(service)
        case .network(let network):
            try network.spec.checkLimits()
            try SwarmLimit.networks.check(store.networks.count + 1, was: nil, for: "network \(network.spec.name)")
        case .secret(let secret):
            let subject = "secret \(secret.spec.name)"
            try SwarmLimit.checkLabels(secret.spec.labels, was: store.secrets[secret.id]?.spec.labels, for: subject)
            try checkFile(object, subject)
        case .config(let config):
            let subject = "config \(config.spec.name)"
            try SwarmLimit.checkLabels(config.spec.labels, was: store.configs[config.id]?.spec.labels, for: subject)
            try checkFile(object, subject)
        case .node(let node):
            let (old, subject) = (store.nodes[node.id]?.spec, "node \(node.id)")
            try SwarmLimit.checkLabels(node.spec.labels, was: old?.labels, for: subject)
            try SwarmLimit.specBytes.check(SwarmLimit.size(of: node.spec), was: SwarmLimit.size(of: old), for: subject)
        case .cluster(let cluster): try cluster.spec.checkLimits(replacing: store.cluster?.spec)
        case .task(let attachment):
            let subject = "container \(attachment.displayName)"
            try SwarmLimit.attachmentBytes.check(SwarmLimit.size(of: attachment), was: nil, for: subject)
        case .resource(let resource):
            let (old, subject) = (store.object(.resource, resource.id), "\(resource.spec.kind) \(resource.spec.name)")
            var usage = store.usage
            let before = usage.resources(ofKind: resource.spec.kind)
            usage.replaceResource(old, with: object)
            let after = usage.resources(ofKind: resource.spec.kind)
            try SwarmLimit.resources.check(after.count, was: before.count, for: subject)
            try SwarmLimit.resourceBytes.check(after.bytes, was: before.bytes, for: subject)
        }
    }

    private func check(_ service: Service) throws(SwarmError) {
        let (old, subject) = (store.services[service.id], "service \(service.spec.name)")
        try service.spec.checkLimits(replacing: old?.spec)
        if old == nil { try SwarmLimit.services.check(store.services.count + 1, was: nil, for: subject) }
        let (before, nodes) = (store.usage, store.nodes.count)
        var after = before
        for (id, usage) in ServiceUsage.changes(by: service, in: store) { after.set(usage, of: id) }
        try SwarmLimit.tasks.check(after.tasks(nodes: nodes), was: before.tasks(nodes: nodes), for: subject)
        try SwarmLimit.ports.check(after.ports, was: before.ports, for: subject)
        try SwarmLimit.dynamicPorts.check(after.dynamicPorts, was: before.dynamicPorts, for: subject)
        try SwarmLimit.taskBytes.check(after.taskBytes(nodes: nodes), was: before.taskBytes(nodes: nodes), for: subject)
    }

    private func checkFile(_ object: StoreObject, _ subject: String) throws(SwarmError) {
        var after = store.usage
        after.replaceFile(store.object(object.kind, object.id), with: object)
        try SwarmLimit.fileBytes.check(after.fileBytes, was: store.usage.fileBytes, for: subject)
    }
}
