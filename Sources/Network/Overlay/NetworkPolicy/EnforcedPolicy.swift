package import SwarmCore

/// What a network's rules really enforce, read from the output of `nft list ruleset`.
///
/// The kernel has only numbers for names, so the tables that were loaded serve as the key to them.
package struct EnforcedPolicy: Sendable, Equatable {
    /// By guarded address: the grants that are in force.
    package var guarded: [IPv4Address: Set<AllowList.Grant>] = [:]
    /// By address: the names under which rules recognize it.
    package var sources: [IPv4Address: Set<PolicyIdentity>] = [:]
    /// The local containers that can use only their own addresses.
    package var pinned: Set<IPv4Address> = []
    /// The local containers that are cut off.
    package var quarantined: Set<IPv4Address> = []
    /// The count of set elements that were never loaded.
    package var foreignElements = 0

    package init() {}

    /// A table with a missing or changed chain enforces nothing.
    package init(listing text: String, loaded: PolicyTables?) {
        guard let loaded else { return }
        let listing = RulesetListing(text)
        if let found = read(loaded.ports.content, listing) {
            for (link, port) in loaded.ports.ports where loaded.ports.shape.isProtected {
                if loaded.ports.elements(of: [link]).allSatisfy(found.contains) { pinned.insert(port.address) }
            }
            for port in loaded.quarantined where !found.mentions("\"\(port.link)\"") {
                quarantined.insert(port.interface.address)
            }
        }
        guard let filter = loaded.addresses, let found = read(filter.content, listing) else { return }
        var grants: [UInt32: Set<AllowList.Grant>] = [:]
        for list in filter.network.lists {
            grants[list.id] = Set(list.grants.filter { filter.element(of: $0, in: list).map(found.contains) ?? true })
        }
        for endpoint in filter.network.endpoints {
            let elements = filter.elements(of: endpoint)
            func isIn(_ map: String) -> Bool {
                let own = elements.filter { $0.set.hasPrefix(map) }
                return !own.isEmpty && own.allSatisfy(found.contains)
            }
            if isIn("lists") { guarded[endpoint.id] = endpoint.list.flatMap { grants[$0] } }
            if isIn("services") { sources[endpoint.id, default: []].insert(endpoint.identity) }
            if isIn("stacks"), let stack = endpoint.identity.enclosingStack {
                sources[endpoint.id, default: []].insert(stack)
            }
        }
    }

    private struct Found {
        /// The name of the set, followed by the words of the element.
        var elements: Set<[String]> = []

        func contains(_ element: RuleElement) -> Bool {
            elements.contains([element.set] + RulesetListing.words(element.text))
        }

        func mentions(_ word: String) -> Bool { elements.contains { $0.contains(word) } }
    }

    private mutating func read(_ content: TableContent, _ listing: RulesetListing) -> Found? {
        let isWhole = content.chains.allSatisfy {
            listing.lineCount(ofChain: $0.name, in: content.name) == $0.rules.count + ($0.hook == nil ? 0 : 1)
        }
        guard listing.hasTable(content.name), isWhole else { return nil }
        var found = Found()
        for (head, _) in content.sets where !head.hasPrefix("set refused_") {
            let name = String(head.dropFirst(4))
            for words in listing.elements(of: head, in: content.name) { found.elements.insert([name] + words) }
        }
        foreignElements += found.elements.count - content.elements.count(where: found.contains)
        return found
    }
}
