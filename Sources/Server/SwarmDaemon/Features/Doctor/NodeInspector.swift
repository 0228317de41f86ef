import DNSServer
import Diagnostics
import Dispatching
import HostSystem
import LinuxNetwork
import LoadBalancer
import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Reads this node's store, assignment, DNS and kernel state for a manager's cluster check.
actor NodeInspector {
    static let call = NodeCall<AnyManager, InspectionRequest, InspectionResponse>(
        "nodes.doctor.inspect")
    /// How long a manager waits for its store to reach the caller's index.
    private static let catchUpTimeout: Duration = .seconds(1)
    /// The manager waits 15 s for the whole response.
    private static let trialTimeout: Duration = .seconds(8)

    private struct Snapshot: Sendable {
        var store: ObjectStore
        var assignment: Assignment
        var agent: AgentMachine
        var hasTunnel: Bool
    }

    /// The reads block.
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    private let api: NodeAPI
    private let kernel: KernelNetwork

    private init(_ api: NodeAPI, _ kernel: KernelNetwork) { (self.api, self.kernel) = (api, kernel) }

    /// Each call gets a thread of its own, so that an idle daemon has none for this.
    @NodeLoop static func addCalls(on host: DaemonHost) {
        host.calls.on(call) { request, _ throws(SwarmError) in
            try await NodeInspector(host.api, host.kernel).inspect(request)
        }
    }

    private func inspect(_ request: InspectionRequest) async throws(SwarmError) -> InspectionResponse {
        var response = InspectionResponse(receivedAt: api.now())
        async let host = try? DoctorRoute.report(api, trialTimeout: Self.trialTimeout)
        let snapshot = try await snapshot(for: request)
        var rowBudget = InspectionRequest.maximumRows
        for digest in request.tables {
            let policy = await kernel.policyTables(of: digest.id.network)
            guard let table = read(digest.id, snapshot, request, policy) else { continue }
            response.tables.append(table.report(against: digest, rowBudget: &rowBudget))
        }
        guard let report = await host else { throw SwarmError(.unavailable, "the node is shutting down") }
        (response.problems, response.finishedAt) = (report.problems, api.now())
        return response
    }

    @NodeLoop private func snapshot(for request: InspectionRequest) async throws(SwarmError) -> Snapshot {
        let driver = api.node.driver
        if request.tables.contains(where: { $0.id.kind == .store }) {
            await driver.wait(upTo: Self.catchUpTimeout) { $0.store.index >= request.storeIndex }
        }
        guard let machine = driver.machine, let record = driver.session?.record else {
            throw SwarmError(.unavailable, SwarmText.notMember)
        }
        return Snapshot(
            store: machine.store, assignment: machine.agent.assignment ?? Assignment(nodeID: machine.nodeID),
            agent: machine.agent, hasTunnel: IPv4Address(record.dataPathAddress) != nil)
    }

    /// Nil if the table does not apply to this node now.
    private func read(
        _ id: TableID, _ snapshot: Snapshot, _ request: InspectionRequest, _ policy: PolicyTables?
    ) -> ObservedTable? {
        let assignment = snapshot.assignment
        let network = assignment.networks.first { $0.id == id.network }
        // The assignment's own table reports a network that it lacks.
        guard id.network.isEmpty || network != nil else { return nil }
        let reader = NetworkReader(id.network, of: kernel)
        do throws(SwarmError) {
            switch id.kind {
            case .store: return ObservedTable(snapshot.store, comparesContent: request.comparesStoreContent)
            case .assignment: return ObservedTable(assignment)
            case .endpoints: return ObservedTable(endpointsIn: assignment, on: id.network)
            case .dns: return network.flatMap { resolve(on: $0, snapshot) }
            case .virtualIPs:
                return ObservedTable(virtualIPs: KernelBalancers(listing: try reader.ruleset()).virtualIPs)
            case .ports: return ObservedTable(ports: KernelBalancers(listing: try reader.ruleset()).ports, assignment)
            case .forwarding: return snapshot.hasTunnel ? ObservedTable(try reader.forwarding()) : nil
            case .allowLists:
                return ObservedTable(allowListsIn: EnforcedPolicy(listing: try reader.ruleset(), loaded: policy))
            case .bridgePorts:
                return ObservedTable(bridgePortsIn: EnforcedPolicy(listing: try reader.ruleset(), loaded: policy))
            }
        } catch { return ObservedTable(error: error.description) }
    }

    /// Queries the resolver of one running task on the network. A quarantined task's resolver answers nothing.
    private func resolve(on network: Network, _ snapshot: Snapshot) -> ObservedTable? {
        let task = snapshot.assignment.tasks.first { task in
            !task.isAttachment && task.status.state == .running && task.desiredState <= .running
                && task.quarantine == nil
                && task.networksAttachments?.contains { $0.network.id == network.id } == true
        }
        guard let task, let container = snapshot.agent.containerID(ofTask: task.id) else { return nil }
        let names = snapshot.assignment.serviceNames(on: network.id)
        let suffix = "." + network.spec.name
        do throws(SwarmError) {
            let client = try ResolverClient(namespace: kernel.namespacePath(of: container))
            let addresses = try client.addresses(of: names.map { $0 + suffix })
            var table = ObservedTable()
            for name in names {
                table.rows[name] = addresses[name + suffix]?.map(\.description)
                if table.rows[name] == nil { table.unknownKeys.insert(name) }
            }
            return table
        } catch { return ObservedTable(error: "in task \(task.displayName), \(error)") }
    }
}
