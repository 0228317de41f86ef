package import SwarmModel

/// Data of which a node has the only copy, so that the swarm loses it with that node.
package struct AbandonedData: Sendable, Equatable {
    /// This is such as `volume shop_data`.
    package let subject: String
    package let stack: String?
    /// It says how to take the data off the node, or to give it up.
    package let remedy: String
}

extension ObjectStore {
    /// What fails over without its data anyway is left out.
    package func dataLeftBehind(on node: ObjectID) -> [AbandonedData] {
        let kept: [TrackedVolume] = volumes.owned(by: node).filter { volume in
            volume.hasData && !volume.isExternal && !volume.isMissing && volume.slot?.isReleased != true
                && lossPolicy(ofVolume: volume.name) == .wait
                && (volume.slot?.slot != SlotMount.onEachNode || volume.database?.isCache == false)
        }
        let left: [AbandonedData] = kept.map { volume in
            AbandonedData(
                subject: "volume \(volume.name)", stack: volume.stack,
                remedy: "run `swarmctl volume move --node NODE \(volume.name)`, or remove the volume")
        }
        return left
            + volumes.folders.all.flatMap { record -> [AbandonedData] in
                guard let service = services.named(record.service) else { return [] }
                return record.homes.filter { $0.node == node && home(of: service, slot: $0.slot) == $0 }.map { home in
                    let slot: String = home.slot.map { " \($0)" } ?? ""
                    return AbandonedData(
                        subject: "\(home.subject) of service \(record.service)", stack: record.stack,
                        remedy: "copy it, and run `swarmctl service reassign --node NODE \(record.service)\(slot)`")
                }
            }
    }
}
