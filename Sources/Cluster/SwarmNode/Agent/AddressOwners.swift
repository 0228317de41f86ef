import Overlay
import SwarmCore
import SwarmModel

/// Decides who owns each address of a protected network, and keeps the allow lists that those owners have.
struct AddressOwners: Sendable {
    enum Owner: Sendable, Hashable {
        case service(ObjectID)
        /// A task of this node.
        case task(ObjectID)
    }

    private let networkID: ObjectID
    private(set) var network = ProtectedNetwork()
    /// An address may have several claims: a local task's and its service's, or two while it changes hands.
    private var claims: [IPv4Address: [Owner: PolicyEndpoint]] = [:]
    /// Two tasks of one service may have an address too.
    private var claimCounts: [IPv4Address: [Owner: Int]] = [:]
    /// Members with equal rules share a list.
    private var lists: [PolicyMember.Rules: (id: UInt32, users: Int)] = [:]

    init(networkID: ObjectID) { self.networkID = networkID }

    /// Addresses that stay may be left out of both members, if their identity and rules are the same.
    mutating func replace(_ owner: Owner, _ old: PolicyMember?, with new: PolicyMember?, nextList: inout UInt32) {
        let (before, after) = (old?.addresses[networkID], new?.addresses[networkID])
        // The new list is retained first, so that an unchanged one is not parsed again.
        let list = after == nil ? nil : new?.rules.map { retain($0, nextList: &nextList) }
        if before != nil, let rules = old?.rules { release(rules) }
        for address in after ?? [] {
            claim(address, by: owner, new.map { PolicyEndpoint(id: address, identity: $0.identity, list: list) })
        }
        for address in before ?? [] { claim(address, by: owner, nil) }
    }

    private mutating func retain(_ rules: PolicyMember.Rules, nextList: inout UInt32) -> UInt32 {
        if let known = lists[rules] {
            lists[rules] = (known.id, known.users + 1)
            return known.id
        }
        let id = nextList
        nextList = id == .max ? 1 : id + 1
        lists[rules] = (id, 1)
        network.lists.put(AllowList(id: id, text: rules.text, stack: rules.stack))
        return id
    }

    private mutating func release(_ rules: PolicyMember.Rules) {
        guard let known = lists[rules] else { return }
        lists[rules] = known.users > 1 ? (known.id, known.users - 1) : nil
        if known.users == 1 { network.lists.remove(id: known.id) }
    }

    private mutating func claim(_ address: IPv4Address, by owner: Owner, _ endpoint: PolicyEndpoint?) {
        var all = claims[address] ?? [:]
        let count: Int = (claimCounts[address]?[owner] ?? 0) + (endpoint == nil ? -1 : 1)
        claimCounts[address, default: [:]][owner] = count > 0 ? count : nil
        if endpoint != nil || count <= 0 { all[owner] = endpoint }
        if all.isEmpty { claimCounts[address] = nil }
        claims[address] = all.isEmpty ? nil : all
        network.endpoints[id: address] = Self.winner(of: all)
    }

    /// This node's own task has the address here, whatever the managers say. A contested address gets no access, and
    /// keeps its protection.
    private static func winner(of claims: [Owner: PolicyEndpoint]) -> PolicyEndpoint? {
        let local = claims.filter { if case .task = $0.key { true } else { false } }
        let candidates = (local.isEmpty ? claims : local).values
        guard var winner = candidates.max(by: { $0.list ?? 0 < $1.list ?? 0 }) else { return nil }
        if candidates.contains(where: { $0.identity != winner.identity }) {
            winner.identity = .container(winner.id.description)
        }
        return winner
    }
}
