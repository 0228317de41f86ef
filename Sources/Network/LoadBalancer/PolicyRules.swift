import SwarmCore

/// The rules that apply one service's ``BalancingPolicy`` in a network's namespace, for a VIP or for published ports.
///
/// They are in a NAT chain, so only a connection's first packet meets them. A packet that leaves them untranslated is
/// addressed to the namespace itself, which refuses it at once.
struct PolicyRules {
    /// More slots than this are in a ``SlotMap``. Fewer are in the rule, because libnftables reads every named map's
    /// definition for each change.
    private static let inlineSlotsMax: Int = 8

    /// Of the first chain. The others' names begin with it.
    var name: String
    var backends: [IPv4Address]
    var policy: BalancingPolicy
    /// Nil if the backends are reached over IPv4 alone.
    var ipv6: IPv6Mapping?
    /// The expression for the target port; nil keeps the port.
    var port: String?
    /// The backends that have another target port.
    var otherPorts: [IPv4Address: UInt16] = [:]

    var objects: RuleObjects {
        var objects: RuleObjects = RuleObjects()
        var rules: [String] = []
        let refusal: String = "\(name)_refuse"
        if policy.rateLimit != nil || policy.faults != nil {
            // Conntrack would remember a refused UDP flow for as long as its sender continues.
            objects.chains.append(RuleChain(name: refusal, rules: ["meta l4proto != tcp drop"]))
        }
        if let rate = policy.rateLimit {
            let limit: RateLimitRules = RateLimitRules(name: name, rate: rate, families: families)
            objects.stateful += limit.sets
            rules += limit.rules(verdict: "goto \(refusal)")
        }
        if let faults = policy.faults { rules += faultRules(faults, refusal: refusal) }
        if let canary = policy.canary {
            for (side, addresses) in [(CanaryCounter.Side.stable, backends), (.canary, canary.backends)] {
                let counter: String = CanaryCounter(
                    side: side, serviceID: canary.serviceID, share: canary.share, chain: name
                ).name
                objects.stateful.append(.init(kind: "counter", name: counter, body: ""))
                let counting: [String] = addresses.isEmpty ? [] : ["counter name \"\(counter)\""]
                let own: [String] = counting + translation(to: addresses, in: "\(name)_\(side)", &objects.maps)
                objects.chains.append(RuleChain(name: "\(name)_\(side)", rules: own))
            }
            rules += split(canary)
        } else {
            rules += translation(to: backends, in: name, &objects.maps)
        }
        objects.chains.append(RuleChain(name: name, rules: rules))
        return objects
    }

    private var families: [RuleFamily] { ipv6 == nil ? [.ip] : [.ip, .ip6] }

    /// A hash of the client's address and port decides, so that a retransmitted SYN fails as the first one did.
    private func faultRules(_ faults: BalancingPolicy.Faults, refusal: String) -> [String] {
        let end: Int64 = faults.expiry.seconds + (faults.expiry.fraction > 0 ? 1 : 0)
        let (drop, both): (Int, Int) = (faults.drop.hundredths, faults.drop.hundredths + faults.reset.hundredths)
        return families.flatMap { family in
            let hash: String = "meta time < \(end) jhash \(family) saddr . th sport mod 10000 seed 0xfa17"
            return (drop > 0 ? ["\(hash) <= \(drop - 1) drop"] : [])
                + (both > drop ? ["\(hash) <= \(both - 1) goto \(refusal)"] : [])
        }
    }

    private func split(_ canary: BalancingPolicy.Canary) -> [String] {
        let (toStable, toCanary): (String, String) = ("goto \(name)_stable", "goto \(name)_canary")
        if canary.backends.isEmpty || canary.share == .zero { return [toStable] }
        if backends.isEmpty || canary.share == .all { return [toCanary] }
        let share: Int = canary.share.hundredths
        if policy.hashesSource {
            // A client that has met the canary stays with it as the share rises.
            return families.map { "jhash \($0) saddr mod 10000 seed 0xca9a < \(share) \(toCanary)" } + [toStable]
        }
        guard share % 100 == 0 else { return ["numgen random mod 10000 < \(share) \(toCanary)", toStable] }
        // Evenly spaced turns, so that the share also holds over few connections.
        let turns: [Int] = (0..<share / 100).map { (2 * $0 + 1) * 5000 / share }
        return ["numgen inc mod 100 \(RuleText.set(turns)) \(toCanary)", toStable]
    }

    private func translation(to addresses: [IPv4Address], in chain: String, _ maps: inout [SlotMap]) -> [String] {
        guard !addresses.isEmpty else { return [] }
        let isHashed: Bool = policy.hashesSource && addresses.count > 1
        let slots: [IPv4Address] = isHashed ? SourceHash.assignment(of: addresses) : addresses
        let hasOtherPorts: Bool = !otherPorts.isEmpty && addresses.contains { otherPorts[$0] != nil }
        let rules: [String] = families.flatMap { family -> [String] in
            let mapping: IPv6Mapping? = family == .ip6 ? ipv6 : nil
            func text(_ address: IPv4Address) -> String {
                mapping?.address(for: address).description ?? address.description
            }
            let choice: String =
                isHashed ? "jhash \(family) saddr mod \(slots.count) seed 0x5eed" : "numgen inc mod \(slots.count)"
            // The family comes first, or a packet of one family would also advance the other's counter.
            let condition: String = (ipv6 == nil ? "" : family.condition + " ") + (port == nil ? "" : RuleText.hasPorts)
            if hasOtherPorts, let port {
                // One rule for each port. A packet goes on to the next rule if the map lacks its slot.
                let groups: [String: [Int]] = Dictionary(grouping: slots.indices) { index in
                    otherPorts[slots[index]].map { String($0) } ?? port
                }
                return ["\(condition) meta mark set \(choice)"]
                    + groups.sorted { $0.key < $1.key }.map { target, indices in
                        let map: String = RuleText.set(indices.map { "\($0) : \(text(slots[$0]))" })
                        return "\(condition) dnat \(family) to meta mark map \(map) : \(target)"
                    }
            }
            var (marking, target): (String, String) = ("", text(slots[0]))
            if slots.count > Self.inlineSlotsMax {
                let map: SlotMap = SlotMap(name: "\(chain)_slots_\(family)", slots: slots, ipv6: mapping)
                maps.append(map)
                // A named map needs a key with a type, which a generated number lacks.
                (marking, target) = (" meta mark set \(choice)", "meta mark map @\(map.name)")
            } else if slots.count > 1 {
                target = "\(choice) map " + RuleText.set(slots.enumerated().map { "\($0) : \(text($1))" })
            } else if family == .ip6, port != nil {
                target = "[\(target)]"
            }
            return ["\(condition)\(marking) dnat \(family) to \(target)\(port.map { " : \($0)" } ?? "")"]
        }
        // A packet that is in a rule while the kernel replaces it finds the rule's map empty. Its client must send it
        // again, and not be refused.
        return rules + families.map { $0.condition + " drop" }
    }
}

/// An address family, by nftables' word for its header.
enum RuleFamily: String, CaseIterable {
    case ip, ip6

    var addressType: String { self == .ip ? "ipv4_addr" : "ipv6_addr" }
    var condition: String { self == .ip ? "meta nfproto ipv4" : "meta nfproto ipv6" }
}

/// A token bucket for each client address, which holds one period's connections.
struct RateLimitRules {
    /// While a set is full, further clients are not limited.
    static let maximumClients: Int = 65_535

    var name: String
    var rate: ConnectionRate
    var families: [RuleFamily]

    var sets: [RuleObjects.Stateful] {
        families.map { family in
            RuleObjects.Stateful(
                kind: "set", name: setName(family),
                body: "type \(family.addressType); size \(Self.maximumClients); flags dynamic, timeout; "
                    + "timeout \(2 * rate.period.seconds)s;")
        }
    }

    func rules(verdict: String) -> [String] {
        let limit: String = "limit rate over \(rate.count)/\(rate.period.rawValue) burst \(rate.count) packets"
        return families.map { "update @\(setName($0)) { \($0) saddr \(limit) } \(verdict)" }
    }

    /// The elements remember their limit, so another rate needs another set.
    private func setName(_ family: RuleFamily) -> String { "\(name)_\(family)_\(rate.count)_\(rate.period.rawValue)" }
}
