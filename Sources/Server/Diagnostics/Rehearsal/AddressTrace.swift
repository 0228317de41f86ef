import APITypes
import Edge
import Store
import SwarmModel

/// Follows the published ports and the hosts of the services that a rehearsal writes.
struct AddressTrace {
    private struct Address: Hashable {
        let kind: RehearsalReport.Kind
        /// Such as `port 8080/tcp`.
        let text: String
        /// For a port on one address: the text of the same port on all.
        var onAllAddresses: String?
    }

    private let before: ObjectStore
    /// Both by the service's name.
    private var former: [String: Set<Address>] = [:]
    private var present: [String: Set<Address>] = [:]
    /// Those that led to a serving task before, and for a moment did not.
    private var interrupted: Set<Address> = []

    init(_ before: ObjectStore) { self.before = before }

    mutating func noteWrite(of name: String, in store: ObjectStore) {
        if former[name] == nil { former[name] = Self.addresses(of: name, in: before) }
        present[name] = Self.addresses(of: name, in: store)
    }

    mutating func noteServing(in store: ObjectStore) {
        for (name, held) in former {
            for address in held.subtracting(present[name] ?? []).subtracting(interrupted) where before.serves(name) {
                let isServed: Bool = present.contains { $0.value.contains(address) && store.serves($0.key) }
                if !isServed { interrupted.insert(address) }
            }
        }
    }

    func findings(in after: ObjectStore) -> [RehearsalReport.Finding] {
        // A route can need a middleware that a later write has brought.
        let last: [String: Set<Address>] = Dictionary(
            uniqueKeysWithValues: former.keys.map { ($0, Self.addresses(of: $0, in: after)) })
        let all: Set<Address> = Set(former.values.joined()).union(last.values.joined())
        return all.sorted { $0.text < $1.text }.compactMap { address in
            let old: [String] = former.filter { $0.value.contains(address) }.keys.sorted()
            let new: [String] = last.filter { $0.value.contains(address) }.keys.sorted()
            let (givers, takers): ([String], [String]) = (
                old.filter { !new.contains($0) }, new.filter { !old.contains($0) }
            )
            func finding(_ severity: RehearsalReport.Severity, _ text: String) -> RehearsalReport.Finding {
                RehearsalReport.Finding(severity, address.kind, services: givers + takers, "\(address.text) \(text)")
            }
            let (from, to): (String, String) = (Wording.list(givers), Wording.list(takers))
            switch (givers.isEmpty, takers.isEmpty) {
            case (true, true): return nil
            case (true, false): return finding(.note, "opens for service \(to)")
            case (false, true) where last.values.joined().contains(where: { $0.text == address.onAllAddresses }):
                return nil
            case (false, true) where !new.isEmpty: return finding(.note, "no longer leads to service \(from)")
            case (false, true):
                return finding(old.contains(where: before.serves) ? .harm : .note, "of service \(from) closes")
            case (false, false):
                let text: String = "passes from service \(from) to \(to)"
                guard interrupted.contains(address) else { return finding(.note, text) }
                return finding(.harm, text + ", and does not answer in between")
            }
        }
    }

    /// A route that cannot work is none.
    private static func addresses(of name: String, in store: ObjectStore) -> Set<Address> {
        guard let spec = store.services.named(name)?.spec else { return [] }
        let ports: [Address] = (spec.endpointSpec?.ports ?? []).flatMap { port -> [Address] in
            let chosen: String = "the automatic port for \(name):\(port.targetPort ?? 0)"
            let number: String = port.publishedPort.flatMap { $0 == 0 ? nil : "port \($0)" } ?? chosen
            let text: String = "\(number)/\(port.effectiveProtocol)" + (port.isHostMode ? " in host mode" : "")
            let own: [String] = spec.options.portAddresses.filter { $0.applies(to: port) }.map(\.host)
            let hosts: [String] = own.isEmpty && !port.isHostMode ? spec.options.publishAddress.map { "\($0)" } : own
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
