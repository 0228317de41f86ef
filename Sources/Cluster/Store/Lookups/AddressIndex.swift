import HashTreeCollections
package import SwarmCore
package import SwarmModel

/// Who has or had each address of one network.
package struct NetworkAddresses: Sendable {
    /// A task that has ended.
    package struct FormerHolder: Sendable, Equatable {
        package let endedAt: Timestamp
        package let taskID: ObjectID
        /// The orchestrator has not yet decided whether to replace the task.
        package let awaitsRestart: Bool
    }

    private var users: TreeDictionary<IPv4Address, Int> = [:]
    private var formerHolders: TreeDictionary<IPv4Address, [FormerHolder]> = [:]
    /// How many tasks list each address, whatever their state.
    private var listed: TreeDictionary<IPv4Address, Int> = [:]
    /// Of the addresses that tasks list.
    package private(set) var highest: IPv4Address?
    /// Replaced at each change, also of the network itself.
    fileprivate(set) var mark: ChangeSet.Mark?
    /// Tasks that have ended can outlast their network.
    fileprivate var hasNetwork: Bool = false

    fileprivate var isEmpty: Bool { !hasNetwork && users.isEmpty && listed.isEmpty }

    /// Whether it is a virtual IP, or that of a task which has not ended.
    package func isInUse(_ address: IPv4Address) -> Bool { users[address] != nil }
    package func formerHolders(of address: IPv4Address) -> [FormerHolder] { formerHolders[address] ?? [] }
    /// The addresses that are in use or have a former holder, in no order. Some come twice.
    package var all: [IPv4Address] { Array(users.keys) + formerHolders.keys }

    fileprivate mutating func add(virtualIP address: IPv4Address, sign: Int) { users.add(sign, to: address) }

    fileprivate mutating func add(_ address: IPv4Address, endedAs holder: FormerHolder?, sign: Int) {
        listed.add(sign, to: address)
        if sign > 0 {
            highest = max(highest ?? address, address)
        } else if address == highest, listed[address] == nil {
            highest = listed.keys.max()
        }
        guard let holder else { return users.add(sign, to: address) }
        var holders: [FormerHolder] = formerHolders(of: address)
        if sign > 0 {
            holders.append(holder)
        } else if let old = holders.firstIndex(of: holder) {
            holders.remove(at: old)
        }
        formerHolders[address] = holders.isEmpty ? nil : holders
    }
}

/// The addresses of each network, so that giving a task one does not read the network's other members.
package struct AddressIndex: Sendable {
    private struct Holding: Equatable {
        let network: ObjectID
        let address: IPv4Address
        let end: NetworkAddresses.FormerHolder?
    }

    private var networks: TreeDictionary<ObjectID, NetworkAddresses> = [:]

    package subscript(network: ObjectID) -> NetworkAddresses { networks[network] ?? NetworkAddresses() }

    mutating func replace(_ before: SwarmTask?, with after: SwarmTask?) {
        let (old, new): ([Holding], [Holding]) = (Self.holdings(of: before), Self.holdings(of: after))
        guard old != new else { return }
        // Adding first keeps the highest address of a task that only ends.
        for (holdings, sign) in [(new, 1), (old, -1)] {
            for held in holdings { edit(held.network) { $0.add(held.address, endedAs: held.end, sign: sign) } }
        }
    }

    mutating func replace(_ old: Service?, with new: Service?) {
        guard old?.endpoint.virtualIPs != new?.endpoint.virtualIPs else { return }
        for (service, sign) in [(new, 1), (old, -1)] {
            for virtualIP in service?.endpoint.virtualIPs ?? [] {
                guard let network = virtualIP.networkID, let address = virtualIP.addr?.address else { continue }
                edit(network) { $0.add(virtualIP: address, sign: sign) }
            }
        }
    }

    mutating func noteWrite(of network: ObjectID, isRemoved: Bool) { edit(network) { $0.hasNetwork = !isRemoved } }

    private mutating func edit(_ network: ObjectID, _ change: (inout NetworkAddresses) -> Void) {
        var addresses: NetworkAddresses = networks.removeValue(forKey: network) ?? NetworkAddresses()
        change(&addresses)
        addresses.mark = ChangeSet.Mark(network)
        if !addresses.isEmpty { networks[network] = addresses }
    }

    private static func holdings(of task: SwarmTask?) -> [Holding] {
        guard let task, let attachments = task.networksAttachments else { return [] }
        var end: NetworkAddresses.FormerHolder?
        if task.status.state.isTerminal {
            let awaitsRestart: Bool = task.desiredState <= .running && task.serviceID != nil && task.jobIteration == nil
            end = .init(endedAt: task.status.timestamp, taskID: task.id, awaitsRestart: awaitsRestart)
        }
        return attachments.compactMap { attachment in
            attachment.addresses?.first.map { Holding(network: attachment.network.id, address: $0.address, end: end) }
        }
    }
}
