import Dispatching
import Overlay
import Ports
package import SwarmCore
package import SwarmModel

/// Networks of the swarm that are no overlays: each node has one of its own.
///
/// Where nodes have them from their own configurations (`--config-from`), managers know neither subnets nor addresses,
/// and this node gives them, to tasks and to standalone containers alike.
extension AgentMachine {
    /// The kernel's part of such a network; nil while this node lacks what it needs for it.
    func ownNetwork(_ network: Network) -> DesiredNetwork? {
        // Managers have given subnet and gateway where no configuration does.
        let own = try? configured(network.spec, subnet: subnetInUse(on: network.id))
        guard let subnet = own?.subnet ?? network.subnet, let gateway = own?.gateway ?? network.gateway else {
            return nil
        }
        let options = own?.options ?? network.spec.driverConfiguration?.options ?? [:]
        // As on a network of this node alone, the LAN would be a way out.
        let isInternal = network.spec.isInternal == true
        let parent = isInternal ? nil : DesiredParent(driver: network.spec.driverName, options: options)
        // Without a parent containers of that driver reach each other, and nobody else.
        let isCutOff = parent == nil && network.spec.driverName == DesiredParent.driver
        let mtu = LocalNetwork.packetSize(options)
        var desired = DesiredNetwork(
            id: network.id, name: network.spec.name, subnet: subnet, gateway: gateway,
            mtu: mtu ?? DesiredNetwork.bridgeMTUMax, vni: nil,
            isInternal: isCutOff || isInternal, isIngress: false, nodeAddress: nil, services: [])
        (desired.parent, desired.ipv6, desired.hasFixedMTU) = (parent, network.ipv6Mapping, mtu != nil)
        return desired
    }

    /// Why a container has no address on a network that this node configures.
    func refusal(of task: SwarmTask, on network: AttachedNetwork) -> String {
        do throws(SwarmError) { _ = try freeAddress(for: task, on: network) } catch { return error.message }
        // There was none when it was asked for.
        return "no available IPv4 addresses on network \(network.spec.name)"
    }

    /// This node's tasks, with the addresses that it has given them itself.
    package var assignedTasks: [SwarmTask] { (assignment?.tasks ?? []).map(addressed) }

    /// The network as it is on this node. `subnet` applies if its configuration has none.
    ///
    /// - Throws: what this node lacks for it.
    private func configured(
        _ network: NetworkSpec, subnet: @autoclosure () -> IPv4Subnet?
    ) throws(SwarmError) -> LocalNetwork {
        let name = network.configFrom?.network ?? ""
        guard var made = configurations[name] else {
            throw SwarmError(.notFound, "configuration network \"\(name)\" does not exist")
        }
        if !made.hasSubnet {
            guard let chosen = subnet() else {
                throw SwarmError(
                    .resourceExhausted,
                    "no subnet is free for network \(network.name): recreate configuration network \"\(name)\" with "
                        + "--subnet")
            }
            made.subnet = chosen
        }
        made.name = network.name
        made.driver = network.driverName
        made.settleGateway()
        return made
    }

    /// Gives the task an address on each of its networks that this node configures; one once given is kept.
    mutating func giveAddresses(to task: SwarmTask) throws(SwarmError) {
        for attachment in task.networksAttachments ?? [] where attachment.network.spec.isConfiguredByNodes {
            guard givenAddresses[task.id]?[attachment.network.id] == nil else { continue }
            let address = try freeAddress(for: task, on: attachment.network)
            if subnetInUse(on: attachment.network.id) == nil { isNetworkStale = true }
            givenAddresses[task.id, default: [:]][attachment.network.id] = address
        }
    }

    private func freeAddress(for task: SwarmTask, on network: AttachedNetwork) throws(SwarmError) -> IPv4Subnet {
        let taken = Set(givenAddresses.values.compactMap { $0[network.id]?.address })
        let wanted = task.spec.networks?.first { $0.target == network.id }?.wantedAddress
        return try configured(network.spec, subnet: subnetInUse(on: network.id) ?? freeSubnet)
            .freeAddress(wanted: wanted, besides: taken)
    }

    /// The subnets from which this node has given addresses.
    package var givenSubnets: [IPv4Subnet] { Array(Set(givenAddresses.values.flatMap(\.values).map(\.canonical))) }

    /// A subnet that this node has chosen lasts as long as an address in it, and so also outlasts a restart.
    private func subnetInUse(on network: ObjectID) -> IPv4Subnet? {
        givenAddresses.values.compactMap { $0[network]?.canonical }.min { $0.network < $1.network }
    }

    private var freeSubnet: IPv4Subnet? {
        let shared = (assignment?.networks ?? []).compactMap(\.subnet)
        return LocalPools.subnet(avoiding: occupiedSubnets + givenSubnets + shared + [facts.localSubnet])
    }

    func addressed(_ task: SwarmTask) -> SwarmTask {
        guard let given = givenAddresses[task.id], var attachments = task.networksAttachments else { return task }
        for index in attachments.indices where attachments[index].network.spec.isConfiguredByNodes {
            attachments[index].addresses = given[attachments[index].network.id].map { [$0] }
        }
        var task = task
        task.networksAttachments = attachments
        return task
    }

    /// What containers had before a restart: they go on with it.
    mutating func recallAddresses(of containers: [ContainerInfo]) {
        for info in containers {
            if let standalone = info.request?.standalone {
                for endpoint in standalone.endpoints {
                    guard let id = endpoint.attachmentID, let address = endpoint.address else { continue }
                    givenAddresses[id, default: [:]][endpoint.networkID] = address
                }
            } else if let id = info.labels[Label.taskID], let text = info.labels[Label.givenAddresses] {
                givenAddresses[id] = Self.addresses(text)
            }
        }
    }

    /// `NETWORK=ADDRESS/LENGTH`, separated by spaces.
    static func label(_ addresses: [ObjectID: IPv4Subnet]) -> String {
        addresses.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
    }

    private static func addresses(_ text: String) -> [ObjectID: IPv4Subnet] {
        var addresses: [ObjectID: IPv4Subnet] = [:]
        for item in text.split(separator: " ") {
            let parts = item.split(separator: "=")
            guard parts.count == 2 else { continue }
            addresses[ObjectID(parts[0])] = IPv4Subnet(String(parts[1]))
        }
        return addresses
    }
}
