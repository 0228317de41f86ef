import SwarmClient
import SwarmCore
import SwarmModel

/// Sends a service's new spec, and retries if only the service's status has changed since it was read.
///
/// The swarm keeps the progress of updates and jobs in the service, so its version also changes without any client.
struct ServiceUpdater {
    var read: (ObjectID) async throws(SwarmError) -> Service
    /// Sends the change against this version of the service, and returns the warnings.
    var write: (Service) async throws(SwarmError) -> [String]

    static func update(
        _ service: Service, to spec: ServiceSpec, query: Query = [:], registryAuth: String? = nil,
        using client: EngineClient
    ) async throws(SwarmError) -> [String] {
        try await ServiceUpdater(
            read: { id throws(SwarmError) in try await client.service(id) },
            write: { current throws(SwarmError) in
                try await client.updateService(current, to: spec, query: query, registryAuth: registryAuth)
            }
        ).update(service)
    }

    func update(_ service: Service) async throws(SwarmError) -> [String] {
        try await VersionedWrite.run(
            from: service,
            reread: { refusal throws(SwarmError) in
                let now: Service = try await read(service.id)
                guard now.spec == service.spec, now.previousSpec == service.previousSpec else { throw refusal }
                return now
            }, write: write)
    }
}
