import HashTreeCollections
import SwarmCore
package import SwarmModel

/// The store's ``FolderHomes`` in decoded form.
package struct FolderIndex: Sendable {
    /// The keys are the services' names in lower case.
    private var records: TreeDictionary<String, FolderHomes> = [:]
    private var servicesBySource = MultiIndex()

    package var count: Int { records.count }
    package subscript(service: String) -> FolderHomes? { records.isEmpty ? nil : records[service.lowercased()] }
    /// They are in the order of their services' names.
    package var all: [FolderHomes] { records.values.sorted { $0.service < $1.service } }

    func records(with source: String) -> [FolderHomes] { servicesBySource[source].compactMap { records[$0] } }

    mutating func replace(_ old: FolderHomes?, with new: FolderHomes?) {
        if let old {
            records[old.service.lowercased()] = nil
            for source in old.sources { servicesBySource.remove(old.service.lowercased(), under: source) }
        }
        guard let new else { return }
        records[new.service.lowercased()] = new
        for source in new.sources { servicesBySource.insert(new.service.lowercased(), under: source) }
    }
}

extension FolderHomes {
    fileprivate var sources: Set<String> { Set(homes.flatMap(\.mounts).compactMap(\.source)) }
}

extension ObjectStore {
    /// Whether the service's tasks stay with the host folders that they write to. A sticky slot stays anyway.
    package func staysWithFolders(_ service: Service) -> Bool {
        let spec: ServiceSpec = service.spec
        return spec.mode.replicated != nil && !spec.isSidecar && !spec.options.placementSticky
            && lossPolicy(of: service) == .wait
    }

    /// Where a task of the slot with this spec has to run; nil if no folder binds it.
    ///
    /// A service without a record goes to the folder that one of its stack, or a removed one, has written to.
    package func home(of service: Service, slot: Int?, in template: TaskSpec? = nil) -> FolderHomes.Home? {
        let template: TaskSpec = template ?? service.spec.taskTemplate
        guard volumes.folders.count > 0, let mounts = template.containerSpec?.mounts, staysWithFolders(service) else {
            return nil
        }
        let spec: ServiceSpec = service.spec
        let staysTogether: Bool = spec.settingForSeveralTasks == nil || spec.settingForSpreading == nil
        func fits(_ home: FolderHomes.Home) -> Bool {
            (home.slot.map { $0 == slot } ?? staysTogether) && home.isUsed(by: template)
        }
        if let own = volumes.folders[spec.name] { return own.homes.first(where: fits).map(followingRejoin) }
        guard spec.settingForSeveralTasks == nil || Database(serverOf: template.containerSpec) != nil else {
            return nil
        }
        let stack: String? = spec.labels?[StackLabel.namespace]
        return mounts.lazy.compactMap(\.source).flatMap(volumes.folders.records(with:))
            .filter { $0.stack == stack && stack != nil || services.named($0.service) == nil }
            .flatMap(\.homes).first { fits($0) && nodes[$0.node]?.satisfies(template.placement) == true }
    }

    /// The home that keeps the task on its node.
    package func boundHome(of task: SwarmTask) -> FolderHomes.Home? {
        guard volumes.folders.count > 0, let service = task.serviceID.flatMap({ services[$0] }) else { return nil }
        return home(of: service, slot: task.slot, in: task.spec).flatMap { $0.node == task.nodeID ? $0 : nil }
    }

    /// The home that keeps these volumes on the node, because a task that uses them is bound there.
    package func home(holding names: [String], on node: ObjectID?) -> FolderHomes.Home? {
        guard volumes.folders.count > 0, !names.isEmpty else { return nil }
        return VolumeGroup(of: names, in: self).members.lazy.compactMap { home(of: $0.service, slot: $0.slot) }
            .first { $0.node == node }
    }

    /// A drain leaves such a task running: it is bound to a folder, or shares a volume with a task that is.
    package func staysInDrain(_ task: SwarmTask) -> Bool {
        boundHome(of: task) != nil || home(holding: task.volumeClaims?.map(\.name) ?? [], on: task.nodeID) != nil
    }

    /// A machine that has joined again has another ID, and its former host name.
    private func followingRejoin(_ stored: FolderHomes.Home) -> FolderHomes.Home {
        guard nodes[stored.node].map({ $0.status.hasLeft == true }) ?? true else { return stored }
        var home: FolderHomes.Home = stored
        nodes.forEach { node in
            if node.description.hostname == stored.hostname, node.status.state == "ready" { home.node = node.id }
        }
        return home
    }
}
