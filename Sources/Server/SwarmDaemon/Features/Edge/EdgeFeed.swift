import Edge
import HostSystem
import LoadBalancer
import NameService
import Overlay
import SwarmCore
import SwarmNode

/// Joins a manager's table with this node's balancers, into the documents that Traefik waits for.
actor EdgeFeed {
    enum Document: Sendable { case services, certificates }

    private var table: EdgeTable = EdgeTable()
    private(set) var list: ServiceList
    private var balancers: (networking: DesiredNetworking, names: NameSpaceView)?
    /// Those of the last complete table; nil before the first.
    private var pairs: [String: KeyPair]?
    private var pairsVersion: UInt64 = 0
    /// A complete table that the list does not have yet.
    private var unlisted: EdgeTable?
    private var waiters: [Int: AsyncStream<Void>.Continuation] = [:]
    private var lastWaiter: Int = 0

    init(firstVersion: UInt64) { list = ServiceList(version: firstVersion) }

    var summary: EdgeTable.Summary { table.summary }
    var thumbprint: String { table.thumbprint }
    var lastRemoval: UInt64 { list.lastRemoval }

    func apply(_ difference: EdgeTable.Difference) {
        table.apply(difference)
        guard !difference.isPartial else { return }
        if pairs?.keys != table.pairs.keys { (pairs, pairsVersion) = (table.pairs, pairsVersion + 1) }
        unlisted = table
        updateList()
    }

    func set(_ networking: DesiredNetworking, _ names: NameSpaceView) {
        balancers = (networking, names)
        updateList()
    }

    /// Returns false if the document has no version other than `seen` in time.
    func awaitChange(of document: Document, after seen: UInt64?, within limit: Duration) async -> Bool {
        let (changes, sink) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        lastWaiter += 1
        let key: Int = lastWaiter
        waiters[key] = sink
        defer { waiters[key] = nil }
        sink.yield()
        _ = await Deadline.value(within: limit) {
            for await _ in changes where await self.version(of: document) ?? seen != seen { return }
        }
        return version(of: document) ?? seen != seen
    }

    /// Nil if the node knows no routes yet. An empty list would make Traefik drop those that it has.
    func current(_ document: Document) -> (version: UInt64, text: String)? {
        version(of: document).map {
            ($0, document == .services ? list.document : EdgeDocuments.certificates(pairs ?? [:]))
        }
    }

    private func version(of document: Document) -> UInt64? {
        guard pairs != nil, balancers != nil else { return nil }
        return document == .services ? list.version : pairsVersion
    }

    private func updateList() {
        guard let (networking, names) = balancers else { return }
        list.update(unlisted.take()) { route in
            let record: ServiceRecord? = names.directory.networks[route.network]?.services[id: route.serviceID]
            var backends: Backends
            if let service = networking.networks[route.network]?.services[id: route.serviceID] {
                backends = Backends(
                    stable: service.backends, canaries: service.policy.canary?.backends ?? [],
                    canaryShare: service.policy.canary?.share ?? .zero, virtualIP: service.virtualIP)
            } else {
                // With `dnsrr`, a service has only DNS records.
                let all = record?.endpoints.map(\.address).sorted() ?? []
                backends = Backends(stable: record?.withoutWaiting(all) ?? [])
            }
            for endpoint in record?.endpoints ?? [] { backends.ports[endpoint.address] = endpoint.edgePorts }
            return backends
        }
        for waiter in waiters.values { waiter.yield() }
    }
}
