import Dispatching
import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel

@testable import Diagnostics

/// Two managers and a worker. Service `web` has VIP 10.0.1.2 on network `app`, port 8080, and a task on each node.
struct SampleSwarm {
    private(set) var store = ObjectStore()

    static func app(_ host: UInt32) -> IPv4Address { IPv4Address(0x0a00_0100 + host) }
    static func ingress(_ host: UInt32) -> IPv4Address { IPv4Address(0x0a00_0000 + host) }
    static func dataPath(_ node: UInt32) -> IPv4Address { IPv4Address(0xc000_0200 + node) }

    init(options: [String: String] = [:]) {
        let networks = [("app", Self.app(0)), ("ingress", Self.ingress(0))].map { name, address in
            Network(
                id: name, spec: NetworkSpec(name: name, ingress: name == "ingress"),
                subnet: IPv4Subnet(address, prefixLength: 24), gateway: address.advanced(by: 1), vni: address.value >> 8
            )
        }
        let labels = Dictionary(uniqueKeysWithValues: options.map { ("com.swarmd." + $0, $1) })
        let template = TaskSpec(networks: [NetworkAttachmentConfig(target: "app")])
        let endpoint = Endpoint(
            ports: [PortConfig(targetPort: 80, publishedPort: 8080)],
            virtualIPs: zip(networks, [Self.app(2), Self.ingress(2)]).map {
                EndpointVirtualIP(networkID: $0.id, addr: IPv4Subnet($1, prefixLength: 24))
            })
        let service = Service(
            id: "s", spec: ServiceSpec(name: "web", labels: labels, taskTemplate: template), endpoint: endpoint)
        apply(networks.map { .create(.network($0)) } + [.create(.service(service))])
        for number: UInt32 in 1...3 {
            let node = Node(
                id: "n\(number)", spec: NodeSpec(role: number < 3 ? "manager" : "worker"),
                description: NodeDescription(hostname: "node\(number)"), status: NodeStatus(state: "ready"))
            let attachments = zip(networks, [Self.app(10 + number), Self.ingress(10 + number)]).map {
                NetworkAttachment(
                    network: AttachedNetwork(id: $0.id, spec: $0.spec), addresses: [IPv4Subnet($1, prefixLength: 24)])
            }
            let task = SwarmTask(
                id: "t\(number)", serviceID: "s", slot: Int(number), nodeID: node.id,
                status: TaskStatus(state: .running), networksAttachments: attachments, serviceName: "web")
            apply([.create(.node(node)), .create(.task(task))])
        }
    }

    mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: Timestamp(nanoseconds: 1)), at: store.index + 1)
    }

    mutating func changeTask(_ id: ObjectID, _ change: (inout SwarmTask) -> Void) {
        guard var task = store.tasks[id] else { return }
        change(&task)
        apply([.update(.task(task))])
    }

    var expectation: SwarmExpectation {
        let paths = Dictionary(uniqueKeysWithValues: (1...3).map { ("n\($0)", Self.dataPath($0)) })
        return SwarmExpectation(store, manager: "n1", dataPaths: paths)
    }

    /// The response of node 2, if it holds these tables.
    func response(_ tables: [TableID: ObservedTable], rowBudget: Int = 1000) -> InspectionResponse {
        var (response, rowBudget) = (InspectionResponse(receivedAt: Timestamp(nanoseconds: 0)), rowBudget)
        response.tables = expectation.request(for: "n2").tables.compactMap {
            tables[$0.id]?.report(against: $0, rowBudget: &rowBudget)
        }
        return response
    }

    func differences(_ tables: [TableID: ObservedTable], rowBudget: Int = 1000) -> [Difference] {
        let now = Timestamp(nanoseconds: 0)
        return expectation.compare(response(tables, rowBudget: rowBudget), of: "n2", roundTrip: (now, now)).differences
    }

    func messages(_ kind: TableID.Kind, on network: ObjectID = "", _ table: ObservedTable) -> [String] {
        differences([TableID(kind, network: network): table]).map(\.message)
    }

    /// The messages for a kernel in which the VIP leads to these tasks.
    func messages(backends: UInt32...) -> [String] {
        messages(.virtualIPs, on: "app", ObservedTable(virtualIPs: [Self.app(2): Set(backends.map(Self.app))]))
    }
}
