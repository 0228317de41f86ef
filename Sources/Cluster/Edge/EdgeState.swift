import APITypes
import Admission
package import Store
package import SwarmCore
package import SwarmModel

/// All that a manager's store says about the edge. An update parses only the objects that have changed.
package struct EdgeState: Sendable {
    /// A service with `traefik.enable`.
    struct Site: Sendable {
        let route: EdgeRoute
        let labels: RouteLabels
        /// False if it is kept from Traefik.
        let isServed: Bool
        let secureHosts: Set<String>
    }

    package private(set) var settings: EdgeSettings?
    /// Nil while the edge is disabled.
    package private(set) var serviceID: ObjectID?
    /// By host.
    package private(set) var certificates: [String: EdgeCertificate] = [:]
    /// The stacks that route each host.
    package private(set) var owners: [String: [String?]] = [:]
    package private(set) var choice = CertificateChoice(owners: [:], certificates: [:], settings: nil, at: .zero)
    package private(set) var table: EdgeTable = EdgeTable()
    /// The nodes that may read the table.
    package private(set) var nodes: Set<ObjectID> = []
    package private(set) var servingNodes: [ObjectID] = []
    private(set) var answersChallenges: Bool = false
    private(set) var sites: [Site] = []
    private(set) var store: ObjectStore = ObjectStore()
    private var edge: ServiceSpec?
    private var entryPoints: EntryPoints = EntryPoints(nil, nil)
    private var parsed: [Revision: Site?] = [:]
    private var decoded: [Revision: EdgeCertificate] = [:]

    /// Versions alone repeat after a restore.
    private struct Revision: Hashable {
        let id: ObjectID
        let version: UInt64
        let time: Timestamp

        init(_ object: some SwarmObject) { (id, version, time) = (object.id, object.version.index, object.updatedAt) }
    }

    package init() {}

    package mutating func update(_ store: ObjectStore, at now: Timestamp) {
        let service: Service?
        (service, settings) = store.edge
        let points: EntryPoints = EntryPoints(service?.spec, settings)
        if service?.spec.attachments != edge?.attachments || points != entryPoints { parsed = [:] }
        (entryPoints, self.store) = (points, store)
        (serviceID, edge) = (service?.id, service?.spec)
        let tasks: [SwarmTask] = store.tasks(ofService: serviceID ?? "")
        nodes = Set(tasks.filter { $0.status.state <= .running }.compactMap(\.nodeID))
        servingNodes = tasks.filter(\.isServing).compactMap(\.nodeID)
        answersChallenges =
            !servingNodes.isEmpty
            && edge?.endpointSpec?.ports?.contains { $0.targetPort == 80 && $0.publishedPort ?? 0 != 0 } == true
        readSites(store)
        readCertificates(store)
        let plain: Set<String> = Set(owners.keys).subtracting(sites.filter(\.isServed).flatMap(\.secureHosts))
        choice = CertificateChoice(
            owners: owners, plain: plain, certificates: certificates, settings: settings, at: now)
        table = EdgeTable(
            thumbprint: settings?.thumbprint ?? "", routes: sites.filter(\.isServed).map(\.route),
            pairs: choice.served(at: now))
    }

    /// What Traefik has said by the routes' keys, by the services' IDs.
    package func byService(_ problems: [String: String]) -> [ObjectID: String] {
        sites.reduce(into: [:]) { $0[$1.route.serviceID] = problems[$1.route.key] }
    }

    private mutating func readSites(_ store: ObjectStore) {
        let networks: [Network] = (edge?.attachments ?? []).compactMap { store.networks[$0.target ?? ""] }
        let before: [Revision: Site?] = exchange(&parsed, with: [:])
        (sites, owners) = ([], [:])
        for id in store.services.ids {
            store.services.visit(id) { service in
                let revision: Revision = Revision(service)
                let site: Site? = before[revision] ?? self.site(of: service, edgeNetworks: networks)
                parsed[revision] = .some(site)
                guard let site else { return }
                sites.append(site)
                for host in site.labels.hosts where site.isServed {
                    owners[host, default: []].append(site.route.stack)
                }
            }
        }
    }

    private mutating func readCertificates(_ store: ObjectStore) {
        let before: [Revision: EdgeCertificate] = exchange(&decoded, with: [:])
        certificates.removeAll(keepingCapacity: true)
        for resource in store.resources(ofKind: EdgeCertificate.kind) {
            let revision: Revision = Revision(resource)
            guard let record = before[revision] ?? (try? resource.spec.payload(as: EdgeCertificate.self)) else {
                continue
            }
            (decoded[revision], certificates[record.host]) = (record, record)
        }
    }

    private func site(of service: Service, edgeNetworks: [Network]) -> Site? {
        guard let labels = RouteLabels(service.spec.labels), labels.isEnabled != false else { return nil }
        let shared: [Network] = edgeNetworks.filter { network in
            service.spec.attachments.contains { $0.target == network.id }
        }
        let network: Network? = shared.first { $0.spec.name == labels.network } ?? shared.first
        return Site(
            route: EdgeRoute(service, labels, network: network?.id ?? "", entryPoints), labels: labels,
            isServed: labels.malformedKeys.isEmpty && labels.isEnabled == true && network != nil,
            secureHosts: entryPoints.secureHosts(in: labels))
    }
}

extension ObjectStore {
    /// The service is nil while the edge is disabled, and the settings if it has never been enabled.
    var edge: (service: Service?, settings: EdgeSettings?) {
        let settings: EdgeSettings? = try? resource(ofKind: EdgeSettings.kind, named: EdgeSettings.name)?.spec
            .payload(as: EdgeSettings.self)
        let service: Service? = settings == nil ? nil : services.named(EdgeService.name)
        return (service.flatMap { EdgeService.isEdge($0.spec) ? $0 : nil }, settings)
    }
}
