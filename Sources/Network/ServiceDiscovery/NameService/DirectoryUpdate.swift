import SwarmCore

/// The difference between two ``ServiceDirectory`` values. Its size follows the change, not the directory.
package struct DirectoryUpdate: Sendable, Codable {
    /// Replaces the middle of a list.
    private struct ListEdit<Item: Sendable & Codable & Equatable>: Sendable, Codable {
        let prefix: Int
        let suffix: Int
        let middle: [Item]

        init(from old: [Item], to new: [Item]) {
            var (old, rest): (ArraySlice<Item>, ArraySlice<Item>) = (old[...], new[...])
            while !old.isEmpty, old.first == rest.first { (old, rest) = (old.dropFirst(), rest.dropFirst()) }
            while !old.isEmpty, old.last == rest.last { (old, rest) = (old.dropLast(), rest.dropLast()) }
            (prefix, suffix, middle) = (rest.startIndex, new.count - rest.endIndex, Array(rest))
        }

        init(from old: KeyedList<EndpointRecord>, to new: KeyedList<EndpointRecord>) where Item == EndpointRecord {
            let changes: [KeyedList<EndpointRecord>.Change] = new.changes(since: old)
            let start: Int = changes.first.map { new.position(of: $0.id) } ?? new.count
            let end: Int = changes.last.map { new.position(of: $0.id) + ($0.new == nil ? 0 : 1) } ?? new.count
            (prefix, suffix, middle) = (start, new.count - end, Array(new[start..<end]))
        }

        func applied(to old: [Item]) -> [Item] { Array(old.prefix(prefix)) + middle + Array(old.suffix(suffix)) }

        func applied(to old: KeyedList<EndpointRecord>) -> KeyedList<EndpointRecord> where Item == EndpointRecord {
            var new: KeyedList<EndpointRecord> = old
            for record in old.dropFirst(prefix).dropLast(suffix) { new.remove(id: record.id) }
            for record in middle { new.put(record) }
            return new
        }
    }

    private struct ServiceEdit: Sendable, Codable {
        /// Without its endpoints and fallbacks.
        let record: ServiceRecord
        let endpoints: ListEdit<EndpointRecord>
        /// Nil if the service has none.
        let fallbacks: ListEdit<EndpointRecord>?
    }

    private struct ZoneEdit: Sendable, Codable {
        let id: String
        let name: String
        let isInternal: Bool
        let ipv6: IPv6Mapping?
        let containers: ListEdit<ContainerRecord>
        var services: [ServiceEdit] = []
        var removedServices: [String] = []

        init(from old: NetworkZone?, to new: NetworkZone) {
            (id, name, isInternal, ipv6) = (new.id, new.name, new.isInternal, new.ipv6)
            containers = ListEdit(from: old?.containers ?? [], to: new.containers)
            for change in new.services.changes(since: old?.services ?? []) {
                guard let record = change.new else {
                    removedServices.append(change.id)
                    continue
                }
                var former: ServiceRecord? = change.old
                // An edit holds all records between its changes, so a few changes of a long list get one each.
                let changes: [KeyedList<EndpointRecord>.Change] =
                    former.map { record.endpoints.changes(since: $0.endpoints) } ?? []
                for single in changes.dropLast() where changes.count * 8 < record.endpoints.count {
                    var step: ServiceRecord = former ?? record
                    step.endpoints[id: single.id] = single.new
                    add(step, after: exchange(&former, with: step))
                }
                add(record, after: former)
            }
        }

        private mutating func add(_ new: ServiceRecord, after old: ServiceRecord?) {
            let edit: ListEdit<EndpointRecord> = ListEdit(from: old?.endpoints ?? [], to: new.endpoints)
            let fallbacks: ListEdit<EndpointRecord>? =
                new.fallbacks.isEmpty ? nil : ListEdit(from: old?.fallbacks ?? [], to: new.fallbacks)
            var record: ServiceRecord = new
            (record.endpoints, record.fallbacks) = ([], [])
            services.append(ServiceEdit(record: record, endpoints: edit, fallbacks: fallbacks))
        }

        func applied(to old: NetworkZone?) -> NetworkZone {
            var zone: NetworkZone = NetworkZone(
                id: id, name: name, isInternal: isInternal, ipv6: ipv6,
                containers: containers.applied(to: old?.containers ?? []))
            zone.services = old?.services ?? []
            for id in removedServices { zone.services.remove(id: id) }
            for edit in services {
                var record: ServiceRecord = edit.record
                record.endpoints = edit.endpoints.applied(to: zone.services[id: record.id]?.endpoints ?? [])
                record.fallbacks = edit.fallbacks?.applied(to: zone.services[id: record.id]?.fallbacks ?? []) ?? []
                zone.services.put(record)
            }
            return zone
        }
    }

    private var zones: [String: ZoneEdit] = [:]
    private let removedZones: [String]

    package init(from old: ServiceDirectory, to new: ServiceDirectory) {
        removedZones = old.networks.keys.filter { new.networks[$0] == nil }
        for (key, zone) in new.networks where old.networks[key] != zone {
            zones[key] = ZoneEdit(from: old.networks[key], to: zone)
        }
    }

    package var isEmpty: Bool { zones.isEmpty && removedZones.isEmpty }

    /// `directory` must equal the one that this update was made from.
    package func apply(to directory: inout ServiceDirectory) {
        for key in removedZones { directory.networks[key] = nil }
        for (key, edit) in zones { directory.networks[key] = edit.applied(to: directory.networks[key]) }
    }
}
