import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// Sends a plan's requests to the target.
struct MigrationExecutor {
    private let invocation: Invocation
    private var ids: PortableService.Identifiers
    private var client: EngineClient { invocation.client }

    init(target: SwarmInventory, _ invocation: Invocation) {
        (self.invocation, ids) = (invocation, PortableService.Identifiers(target))
    }

    /// Continues after a rejected object, and returns how many there were. Throws if the target is unavailable.
    mutating func run(_ plan: MigrationPlan) async throws -> Int {
        var failures = 0
        for item in plan.items {
            do {
                if case .copy(let request) = item.outcome { try await send(request, for: item) }
                invocation.console.print(item.line)
                invocation.console.flush()
            } catch let error as SwarmError {
                let message = "failed  \(item.kind.rawValue) \(item.name): \(error.message)"
                guard error.code != .unavailable else {
                    throw CommandFailure(message + "\nThe migration stopped. Repeat the command to continue.")
                }
                invocation.console.complain(message)
                failures += 1
            }
        }
        return failures
    }

    private mutating func send(_ request: MigrationPlan.Request, for item: MigrationPlan.Item) async throws {
        switch request {
        case .addLabels(let nodeID, let labels): try await add(labels, to: nodeID)
        case .createNetwork(let body):
            ids.networks[body.Name ?? ""] = try await client.create("/networks/create", body: body).id
        case .createConfig(let spec): ids.configs[spec.name] = try await client.create("/configs/create", body: spec).id
        case .adoptVolume(let node): _ = try await client.changeVolume(item.name, "adopt", VolumeRequest(node: node))
        case .createService(let named):
            let spec = try PortableService.resolved(named, with: ids)
            for name in item.awaitedVolumes { try await expect(name) }
            let image = spec.taskTemplate.containerSpec?.image ?? ""
            let auth = invocation.isOn("with-registry-auth") ? RegistryLogin.header(for: image) : nil
            let consent: Query = invocation.isOn(DataConsent.flag) ? DataPreflight.query(invocation) : [:]
            for warning in try await client.createService(spec, query: consent, registryAuth: auth).warnings {
                invocation.console.complain("service \(spec.name): \(warning)")
            }
        }
    }

    /// Makes the volume's services wait until a user adopts its data, or starts it empty.
    private func expect(_ name: String) async throws(SwarmError) {
        do { _ = try await client.changeVolume(name, "expect", VolumeRequest()) } catch {
            guard error.code != .unavailable else { throw error }
            throw SwarmError(
                error.code,
                "it cannot wait for the data of volume \(name) (\(error.message)). Copy that as the steps say, and "
                    + "repeat the migration")
        }
    }

    private func add(_ labels: [String: String], to nodeID: String) async throws(SwarmError) {
        try await client.editNode(try await client.node(nodeID)) { $0.labels.merge(labels) { present, _ in present } }
    }
}
