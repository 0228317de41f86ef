package import Reports
package import Store
package import SwarmCore
package import SwarmModel

/// A manager's request that a node compare its state with digests.
package struct InspectionRequest: Sendable, Codable {
    /// The most rows in one response.
    package static let maximumRows = 20_000

    package var storeIndex: UInt64
    package var comparesStoreContent: Bool
    package var tables: [TableDigest]
}

package struct InspectionResponse: Sendable, Codable {
    /// Leaves out tables that do not apply now, such as DNS on a network without a running task.
    package var tables: [TableReport] = []
    /// The problems that the node's own checks found.
    package var problems: [Finding] = []
    /// By the node's clock.
    package var receivedAt: Timestamp
    package var finishedAt: Timestamp

    package init(receivedAt: Timestamp) { (self.receivedAt, finishedAt) = (receivedAt, receivedAt) }
}

/// What each node should hold according to one snapshot of the store.
package struct SwarmExpectation: Sendable {
    private let store: ObjectStore
    private let manager: ObjectID
    private let comparesStoreContent: Bool
    private var objects: ExpectedTable?
    private var networks: [ObjectID: NetworkExpectation] = [:]

    /// `manager` is the node that holds `store`. `dataPaths` has the addresses at which nodes receive VXLAN.
    package init(_ store: ObjectStore, manager: ObjectID, dataPaths: [ObjectID: IPv4Address]) {
        (self.store, self.manager) = (store, manager)
        let managers = store.nodes.sorted.filter { $0.spec.role == "manager" }
        let comparesContent = Set(managers.map(\.description.engine.engineVersion)).count == 1
        comparesStoreContent = comparesContent
        if managers.contains(where: { $0.id != manager }) {
            objects = Self.table(.store, of: StoreImage(store).objects, comparesContent: comparesContent)
        }
        for network in store.networks.sorted where network.spec.isOverlay && network.subnet != nil {
            networks[network.id] = NetworkExpectation(network, in: store, dataPaths: dataPaths)
        }
    }

    package func request(for node: ObjectID) -> InspectionRequest {
        InspectionRequest(
            storeIndex: store.index, comparesStoreContent: comparesStoreContent, tables: tables(for: node).map(\.digest)
        )
    }

    /// `roundTrip` is when the request left and the response arrived, by the manager's clock.
    package func compare(
        _ response: InspectionResponse, of node: ObjectID, roundTrip: (start: Timestamp, end: Timestamp)
    ) -> Observation {
        var observation = Observation(checks: [.hosts])
        if node != manager {
            observation.checks.insert(.clock)
            let offset = ClockOffset(response, roundTrip)
            if let difference = offset.difference(from: store.name(ofNode: manager)) { observation.add(difference) }
        }
        for (index, problem) in response.problems.enumerated() {
            // Messages hold figures that change, so a problem is known by its place among those of its check.
            let place = response.problems[..<index].count { $0.check == problem.check }
            observation.add(
                Difference(.hosts, id: "\(problem.check) \(place)", problem.message, remedy: problem.remedy ?? ""))
        }
        let expected = Dictionary(tables(for: node).map { ($0.digest.id, $0) }) { first, _ in first }
        for report in response.tables {
            guard let table = expected[report.id] else { continue }
            let network = networks[report.id.network]
            let text = MismatchText(table: report.id, network: network?.network.spec.name, owners: network?.owners)
            observation.checks.insert(text.check)
            if let error = report.error { observation.add(text.unreadable(error)) }
            for mismatch in table.mismatches(in: report) {
                guard !observation.isFull else { break }
                for difference in text.differences(mismatch) { observation.add(difference) }
            }
            if report.isPartial || observation.isFull { observation.differences.append(text.incomplete) }
        }
        return observation
    }

    private func tables(for node: ObjectID) -> [ExpectedTable] {
        let tasks = store.tasks(onNode: node).filter { $0.status.state >= .assigned }
        var networkIDs = Set(networks.filter { $0.value.network.spec.ingress == true }.keys)
        var assigned: [StoreObject] = tasks.map { .task($0) }
        for task in tasks where !task.status.state.isTerminal {
            let container = task.spec.containerSpec
            networkIDs.formUnion((task.networksAttachments ?? []).map(\.network.id))
            assigned += (container?.secrets ?? []).compactMap { store.object(.secret, $0.secretID) }
            assigned += (container?.configs ?? []).compactMap { store.object(.config, $0.configID) }
        }
        assigned += networkIDs.compactMap { store.object(.network, $0) }
        var tables = [Self.table(.assignment, of: assigned, comparesContent: false)]
        if node != manager, store.nodes[node]?.spec.role == "manager", let objects { tables.append(objects) }
        return tables + networkIDs.sorted().flatMap { networks[$0]?.tables(for: node) ?? [] }
    }

    private static func table(_ kind: TableID.Kind, of objects: [StoreObject], comparesContent: Bool) -> ExpectedTable {
        var rows: [String: ExpectedTable.Row] = [:]
        for object in objects {
            rows[ObservedTable.key(object.kind, object.id)] = ExpectedTable.Row(
                subject: object.subject, values: [object.summary(withContent: comparesContent)])
        }
        return ExpectedTable(TableID(kind), rows)
    }
}

/// How far a node's clock is certain to be from the manager's, however the round trip's time was spent.
struct ClockOffset {
    static let limit: Duration = .seconds(2)

    /// Positive if the node is ahead.
    let value: Duration

    init(_ response: InspectionResponse, _ roundTrip: (start: Timestamp, end: Timestamp)) {
        let (least, most) = (response.finishedAt - roundTrip.end, response.receivedAt - roundTrip.start)
        value = least > .zero ? least : min(most, .zero)
    }

    func difference(from manager: String) -> Difference? {
        guard value > Self.limit || value < .zero - Self.limit else { return nil }
        let side = value > .zero ? "ahead of" : "behind"
        return Difference(
            .clock, id: side, "the clock is at least \(value.components.seconds.magnitude) s \(side) \(manager)'s",
            remedy: "synchronize both machines' clocks, for example with `timedatectl set-ntp true`")
    }
}
