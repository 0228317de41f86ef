import Admission
import SwarmCore
import SwarmModel

/// The list of services that Traefik's swarm provider reads from its node.
///
/// Each server appears as a service of its own, whose virtual IP is the server's address. So Traefik needs no request
/// for tasks, a server can have a weight, and a label that Traefik refuses costs only its own service.
package struct ServiceList: Sendable {
    private struct Entry: Sendable {
        let route: EdgeRoute
        let labels: RouteLabels
        var names: [RouteLabels.Object: String] = [:]
        var backends: Backends?
        var text: String = ""
    }

    /// Connections to it fail at once. Without any server, requests would go to a router with a wider rule.
    private static let nowhere: IPv4Address = IPv4Address(UInt32.max)

    /// Rises with each change of the document.
    package private(set) var version: UInt64
    /// The last version in which a service has lost a server.
    package private(set) var lastRemoval: UInt64 = 0
    private var entries: [Entry] = []

    /// The first version must differ from those that Traefik has had from an earlier daemon.
    package init(version: UInt64) { self.version = version }

    package var document: String {
        "[" + ([EdgeDocuments.ownService(version: version)] + entries.map(\.text)).joined(separator: ",") + "]"
    }

    /// By the routes' keys.
    package func problems(in status: RouterStatus) -> [String: String] {
        entries.reduce(into: [:]) { $0[$1.route.key] = status.problem(of: $1.labels, names: $1.names) }
    }

    /// `table` is nil if only the backends have changed.
    package mutating func update(_ table: EdgeTable?, backends: (EdgeRoute) -> Backends) {
        var (isChanged, stale): (Bool, Set<Int>) = (false, [])
        var hasRemoval: Bool = false
        if let table {
            let before: [String: Entry] = Dictionary(entries.map { ($0.route.serviceID, $0) }) { first, _ in first }
            var names: RouteNames = RouteNames()
            entries = table.routes.values.sorted { ($0.createdAt, $0.key) < ($1.createdAt, $1.key) }.compactMap {
                let old: Entry? = before[$0.serviceID]
                guard old?.route.key != $0.key, let labels = RouteLabels($0.labels) else { return old }
                return Entry(route: $0, labels: labels, backends: old?.backends, text: old?.text ?? "")
            }
            for entry in entries { names.add(entry.route, entry.labels) }
            for (index, entry) in entries.enumerated() {
                entries[index].names = names.changes(for: entry.route, entry.labels)
                let old: Entry? = before[entry.route.serviceID]
                if old?.route.key != entry.route.key || old?.names != entries[index].names { stale.insert(index) }
            }
            isChanged = entries.count != before.count
        }
        for index in entries.indices {
            let (old, new): (Backends?, Backends) = (entries[index].backends, backends(entries[index].route))
            guard old != new || stale.contains(index) else { continue }
            let text: String = Self.text(of: entries[index], new)
            if text != entries[index].text {
                isChanged = true
                let kept: Set<IPv4Address> = Set(new.stable + new.canaries)
                hasRemoval = hasRemoval || old.map { kept.isSuperset(of: $0.stable + $0.canaries) } == false
            }
            (entries[index].backends, entries[index].text) = (new, text)
        }
        if isChanged { version += 1 }
        if hasRemoval { lastRemoval = version }
    }

    private static func text(of entry: Entry, _ backends: Backends) -> String {
        var (all, ofServers): ([String: String], [String: String]) = ([:], [:])
        var weightKeys: Set<String> = []
        var portKeys: [String] = []
        let ports: [TaskPort] = RouteLabels.ports(of: ServiceSpec(name: "", labels: entry.route.labels)) ?? []
        let otherPorts = backends.otherPorts(beside: Set(ports.map(\.number)))
        // The virtual IP leads to the same port of all tasks.
        let servers = backends.servers(prefersVirtualIP: entry.labels.usesVirtualIP && otherPorts.isEmpty)
        let hasWeights: Bool = servers.first?.weight != nil
        let hasURL: Bool = entry.labels.settings.contains { $0.field == "loadbalancer.server.url" }
        for setting in entry.labels.settings {
            var object: RouteLabels.Object = setting.object
            object.name = entry.names[object] ?? object.name
            // The swarm orders the certificates.
            if setting.field == "tls.certresolver" || setting.field.hasPrefix("tls.domains") {
                all[object.key("tls")] = "true"
                continue
            }
            // Names of headers keep their case.
            let written: String = String(setting.key.suffix(setting.field.utf8.count))
            let key: String = object.key(object.kind == .middleware ? written : setting.field)
            let names: [String] = setting.references.map { entry.names[$0] ?? $0.name }
            all[key] = names.isEmpty ? setting.value : names.joined(separator: ",")
            guard object.kind == .service else { continue }
            ofServers[key] = all[key]
            if RouteLabels.isPort(key) { portKeys.append(key) }
            if object.transport == "http", !hasURL, hasWeights || servers.isEmpty {
                weightKeys.insert(object.key("loadbalancer.server.weight"))
            }
        }
        return (servers.isEmpty ? [(nowhere, 0)] : servers).enumerated().map { index, server in
            var labels: [String: String] = index == 0 ? all : ofServers
            for key in weightKeys { labels[key] = server.weight.map(String.init) }
            if let (present, own) = otherPorts[server.address] {
                for key in portKeys where labels[key].flatMap(UInt16.init) == present { labels[key] = String(own) }
            }
            let name: String = "\(entry.route.name)-\(entry.route.serviceID)-tasks"
            return EdgeDocuments.service(name, number: index, at: server.address.description, labels)
        }.joined(separator: ",")
    }
}
