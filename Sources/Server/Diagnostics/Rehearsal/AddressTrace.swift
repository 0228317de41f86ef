import Admission
import Edge
import Store
import SwarmModel

/// Follows the published ports and the hosts of the services that a rehearsal writes.
struct AddressTrace {
    private struct Address: Hashable {
        let kind: ChangeFinding.Code
        /// Such as `port 8080/tcp`.
        let text: String
        /// For a port on one address: the text of the same port on all.
        var onAllAddresses: String?
    }

    private let before: ObjectStore
    /// Both by the service's name.
    private var former: [String: Set<Address>] = [:]
    private var present: [String: Set<Address>] = [:]
    /// The services that have each of the present addresses.
    private var holders: [Address: Set<String>] = [:]
    /// By the name of a service that served before: the addresses that it has given up.
    private var givenUp: [String: Set<Address>] = [:]
    /// Those that led to a serving task before, and for a moment did not.
    private var interrupted: Set<Address> = []

    init(_ before: ObjectStore) { self.before = before }

    mutating func noteWrite(of name: String, in store: ObjectStore) {
        if former[name] == nil { former[name] = Self.addresses(of: name, in: before) }
        let own: Set<Address> = Self.addresses(of: name, in: store)
        for address in present.updateValue(own, forKey: name) ?? [] { holders[address]?.remove(name) }
        for address in own { holders[address, default: []].insert(name) }
        let lost: Set<Address> = former[name, default: []].subtracting(own)
        givenUp[name] = !lost.isEmpty && before.serves(name) ? lost : nil
    }

    mutating func noteServing(in store: ObjectStore) {
        let serving: Memo<String, Bool> = Memo()
        for address in givenUp.values.joined() where !interrupted.contains(address) {
            let isServed: Bool = holders[address, default: []].contains { name in
                serving.value(for: name) { store.serves(name) }
            }
            if !isServed { interrupted.insert(address) }
        }
    }

    func findings(in after: ObjectStore) -> [ChangeFinding] {
        // A route can need a middleware that a later write has brought.
        let last: [String: Set<Address>] = Dictionary(
            uniqueKeysWithValues: former.keys.map { ($0, Self.addresses(of: $0, in: after)) })
        let (was, will): ([Address: Set<String>], [Address: Set<String>]) = (Self.holders(former), Self.holders(last))
        let open: Set<String?> = Set(will.keys.map(\.text))
        let served: Set<String> = Set(former.keys.filter(before.serves))
        return Set(was.keys).union(will.keys).sorted { $0.text < $1.text }.compactMap { address in
            let (old, new): (Set<String>, Set<String>) = (was[address] ?? [], will[address] ?? [])
            let (givers, takers): ([String], [String]) = (old.subtracting(new).sorted(), new.subtracting(old).sorted())
            func finding(_ severity: ChangeFinding.Severity, _ text: String) -> ChangeFinding {
                ChangeFinding(
                    severity, address.kind, about: ChangeFinding.Subject(address.text), services: givers + takers,
                    "\(address.text) \(text)")
            }
            let (from, to): (String, String) = (Wording.list(givers), Wording.list(takers))
            switch (givers.isEmpty, takers.isEmpty) {
            case (true, true): return nil
            case (true, false): return finding(.note, "opens for service \(to)")
            case (false, true) where open.contains(address.onAllAddresses): return nil
            case (false, true) where !new.isEmpty: return finding(.note, "no longer leads to service \(from)")
            case (false, true):
                return finding(old.isDisjoint(with: served) ? .note : .harm, "of service \(from) closes")
            case (false, false):
                let text: String = "passes from service \(from) to \(to)"
                guard interrupted.contains(address) else { return finding(.note, text) }
                return finding(.harm, text + ", and does not answer in between")
            }
        }
    }

    private static func holders(_ addresses: [String: Set<Address>]) -> [Address: Set<String>] {
        var found: [Address: Set<String>] = [:]
        for (name, own) in addresses { for address in own { found[address, default: []].insert(name) } }
        return found
    }

    /// A route that cannot work is none.
    private static func addresses(of name: String, in store: ObjectStore) -> Set<Address> {
        guard let spec = store.services.named(name)?.spec else { return [] }
        let general: [String] = spec.options.publishAddress.map { "\($0)" }
        // Ranges are under nil.
        let byNumber: [UInt32?: [PortAddress]] = Dictionary(grouping: spec.options.portAddresses) {
            $0.numbers.count == 1 ? $0.numbers.lowerBound : nil
        }
        let ports: [Address] = (spec.endpointSpec?.ports ?? []).flatMap { port -> [Address] in
            let chosen: String = "the automatic port for \(name):\(port.targetPort ?? 0)"
            let number: String = port.publishedPort.flatMap { $0 == 0 ? nil : "port \($0)" } ?? chosen
            let text: String = "\(number)/\(port.effectiveProtocol)" + (port.isHostMode ? " in host mode" : "")
            let numbers: Set<UInt32?> = [nil, port.publishedPort, port.targetPort]
            let own: [String] = numbers.flatMap { byNumber[$0] ?? [] }.filter { $0.applies(to: port) }.map(\.host)
            let hosts: [String] = own.isEmpty && !port.isHostMode ? general : own
            guard !hosts.isEmpty else { return [Address(kind: .port, text: text)] }
            return hosts.map { Address(kind: .port, text: "\(text) on \($0)", onAllAddresses: text) }
        }
        var routes: RouteReview = RouteReview(store)
        let review: RouteReview.Result = routes.review(spec)
        let hosts: [Address] = review.routes.filter { review.failure(of: $0) == nil }.flatMap(\.addresses).map {
            Address(kind: .host, text: $0.text)
        }
        return Set(ports + hosts)
    }
}
