import Store
import SwarmCore
import SwarmModel

extension NodeAPI {
    /// A volume without a record counts as empty only if every node has responded, because any may have its data.
    func contents(ofVolumes names: [String], for principal: Principal) async -> VolumeContents {
        let scope = VolumeScope(principal, await snapshot())
        let answers: NodeInventories = await NodeInventories.ask(
            scope.liveNodes, for: Array(names.filter(TrackedVolume.isValidName).prefix(VolumeDiscovery.maximumNames)),
            timeout: VolumeDiscovery.timeout, node.nodeCalls)
        var contents = VolumeContents()
        for (name, all) in answers.volumes {
            let copies = all.filter { scope.covers(name, reported: $0.item.stack) }
            if copies.contains(where: { !$0.item.isEmpty }) {
                contents.filled.insert(name)
            } else if let home = scope.store.volumes[name]?.node {
                if copies.contains(where: { $0.node == home }) { contents.empty.insert(name) }
            } else if copies.count == all.count, answers.byNode.count == scope.store.nodes.count {
                contents.empty.insert(name)
            }
        }
        return contents
    }
}
