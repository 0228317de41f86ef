import Ports
import SwarmCore

/// Containers that know others by a name of their own (`--link`), which is a line of their /etc/hosts.
extension StandaloneMachine {
    /// What /etc/hosts has beyond the defaults.
    func hosts(of member: StandaloneMember) -> [String] {
        let links = member.wishes.host?.links ?? []
        return member.hosts
            + links.compactMap { link in
                guard let target = members[link.containerID], target.phase == .running || target.phase == .starting,
                    let address = address(of: target, beside: member)
                else { return nil }
                let others = [String(target.id.prefix(12)), target.name].filter { $0 != link.alias }
                return "\(address) \(([link.alias] + others).joined(separator: " "))"
            }
    }

    /// On the first network that both are on.
    private func address(of target: StandaloneMember, beside member: StandaloneMember) -> IPv4Address? {
        for own in member.wishes.endpoints where own.address != nil {
            let shared = target.wishes.endpoints.first { $0.networkID == own.networkID && $0.address != nil }
            if let shared { return shared.address?.address }
        }
        return nil
    }

    /// Whether the container knows another by that name.
    package func hasLink(_ id: String, alias: String) -> Bool {
        guard let member = members[id] else { return false }
        return member.links[alias] != nil || (member.wishes.host?.links ?? []).contains { $0.alias == alias }
    }

    mutating func removeLink(_ id: String, _ alias: String) -> [StandaloneEffect] {
        guard var member = members[id] else { return [] }
        member.wishes.host?.links.removeAll { $0.alias == alias }
        for index in member.wishes.endpoints.indices {
            let rest = (member.wishes.endpoints[index].links ?? []).filter { ContainerLink.parse($0)?.alias != alias }
            member.wishes.endpoints[index].links = rest.isEmpty ? nil : rest
        }
        members[id] = member
        networkChanged()
        return save(id) + (member.phase == .running ? [.setHosts(containerID: id, hosts(of: member))] : [])
    }

    /// Whoever is linked to a container learns where it is now.
    func tellLinked(to id: String) -> [StandaloneEffect] {
        members.keys.sorted().compactMap { other in
            guard let member = members[other], member.phase == .running,
                member.wishes.host?.links.contains(where: { $0.containerID == id }) == true
            else { return nil }
            return .setHosts(containerID: other, hosts(of: member))
        }
    }
}
