package import NameService
package import SwarmCore
package import SwarmModel

/// What a node knows of its swarm's peers. Managers derive it from their store, and send it to the workers.
package struct PeerDirectory: Sendable, Equatable, Codable {
    package struct Peer: Sendable, Equatable, Codable {
        /// Of its record. A peer that is removed and added again gets another one.
        package var id: ObjectID
        package var name: String
        package var block: UInt16
        package var link: PeerLink

        package init(id: ObjectID, name: String, block: UInt16, link: PeerLink) {
            (self.id, self.name, self.block, self.link) = (id, name, block, link)
        }
    }

    /// One service of one peer.
    package struct Target: Sendable, Hashable {
        package var peerID: ObjectID
        package var service: String
    }

    /// The state of the store that a directory was derived from.
    package struct Revision: Sendable, Comparable, Codable {
        package var epoch: UInt64
        package var index: UInt64

        package init(epoch: UInt64 = 0, index: UInt64 = 0) { (self.epoch, self.index) = (epoch, index) }

        package static func < (left: Revision, right: Revision) -> Bool {
            (left.epoch, left.index) < (right.epoch, right.index)
        }
    }

    /// Only those with an active link.
    package var peers: [Peer]
    /// See ``PeerCrossSignature``.
    package var crossSigned: String?

    package init(peers: [Peer] = [], crossSigned: String? = nil) {
        (self.peers, self.crossSigned) = (peers, crossSigned)
    }

    package subscript(id id: ObjectID) -> Peer? { peers.first { $0.id == id } }

    /// Without the peers' nodes, which only gateways check.
    package var forWorkers: PeerDirectory {
        var directory: PeerDirectory = self
        for index in peers.indices { directory.peers[index].link.nodes = [] }
        return directory
    }

    package func target(of address: IPv4Address) -> Target? {
        let number: UInt16 = UInt16(truncatingIfNeeded: address.value)
        guard let peer = peers.first(where: { ImportAddress.address(block: $0.block, number: number) == address })
        else { return nil }
        return peer.link.imports.first { $0.number == number }.map { Target(peerID: peer.id, service: $0.name) }
    }

    /// The services of the same name that the named peers export, in that order.
    ///
    /// `a_b_db` may be stack `a`'s in one swarm and stack `a_b`'s in the other. Those are no twins.
    package func twins(of service: String, stack: String? = nil, in names: [String]) -> [Target] {
        names.compactMap { name in peers.first { $0.name == name } }
            .filter { $0.link.imports.contains { $0.name == service && (stack == nil || $0.stack ?? stack == stack) } }
            .map { Target(peerID: $0.id, service: service) }
    }

    /// The DNS records of all imports; nil if there are none.
    package var zone: NetworkZone? {
        let records: [ServiceRecord] = peers.withoutRepeats(by: \.block).flatMap { peer in
            peer.link.imports.map { service in
                let prefix: String? = service.stack.map { $0 + "_" }
                let short: Substring? = prefix.flatMap {
                    service.name.hasPrefix($0) ? service.name.dropFirst($0.count) : nil
                }
                var record: ServiceRecord = ServiceRecord(
                    name: "\(service.name).\(peer.name)", aliases: short.map { ["\($0).\(peer.name)"] } ?? [],
                    virtualIP: ImportAddress.address(block: peer.block, number: service.number))
                (record.stack, record.isIPv4Only) = (service.stack, true)
                return record
            }
        }
        let id: String = ServiceDirectory.importsZone
        return records.isEmpty ? nil : NetworkZone(id: id, name: id, services: records)
    }
}
