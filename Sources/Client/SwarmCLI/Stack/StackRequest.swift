import SwarmClient
import SwarmCore
import SwarmModel

/// One service's request, by itself so that several can be on their way.
struct StackRequest: Sendable {
    var key: String
    var spec: ServiceSpec
    var old: Service?
    var isReplaced: Bool
    var auth: String?
    var client: EngineClient
    var console: Console
    var skipsCanary = false
    /// What the request says about harm to data.
    var consent: Query = [:]
    /// The protections that the file sets.
    var sources: ProtectionSources = [:]
    /// Whether the service is only removed.
    var isRemoval: Bool = false
    /// Whether the spec is the present one without some ports.
    var isRelease: Bool = false

    var name: String { spec.name }
    /// What has happened to the service if the engine takes the request.
    var outcome: String { isRemoval ? "removed" : old == nil ? "created" : isReplaced ? "replaced" : "updated" }
    var line: String {
        guard !isRemoval else { return "Removing service \(name)" }
        guard let old else { return "Creating service \(name)" }
        return isReplaced
            ? "Replacing service \(name) (id: \(old.id))" : "Updating service \(name) (id: \(old.id))"
    }

    /// Why the engine refused; nil when it did not.
    func send() async -> SwarmError? {
        do {
            if isReplaced || isRemoval { try await client.removeService(old?.id ?? name) }
            guard !isRemoval else { return nil }
            if let old, !isReplaced {
                let warnings: [String] = try await update(old)
                // The service's own update follows, with the warnings that still apply.
                for warning in warnings where !isRelease { console.complain(warning) }
                let later: [String] = skipsCanary ? try await RolloutVerbs.skipNewCanary(after: old, client) : []
                for warning in later where !warnings.contains(warning) { console.complain(warning) }
            } else {
                for warning in try await client.createService(completeSpec, query: query, registryAuth: auth).warnings {
                    console.complain(warning)
                }
            }
            return nil
        } catch {
            return isRemoval && error.code == .notFound ? nil : error
        }
    }

    private var query: Query {
        var query: Query = consent
        for (parameter, source) in ProtectionSource.parameters {
            let names: [String] = sources.filter { $0.value == source }.keys.sorted()
            if !names.isEmpty { query.append(parameter, names.joined(separator: ",")) }
        }
        return query
    }

    /// The plan has decided which protections stay. A spec that names its runtime tells the swarm to add none.
    private var completeSpec: ServiceSpec {
        guard sources.isEmpty, [spec, old?.spec].contains(where: { $0?.options.protections.isEmpty == false }) else {
            return spec
        }
        var complete: ServiceSpec = spec
        complete.writeOutTaskDefaults()
        return complete
    }

    private func update(_ old: Service) async throws(SwarmError) -> [String] {
        var (seen, spec) = (old, completeSpec)
        var query: Query = query
        if auth == nil { query.append("registryAuthFrom", "spec") }
        return try await VersionedWrite.run(
            from: old,
            reread: { _ throws(SwarmError) in
                let now = try await client.service(old.id)
                // The engine notes how an update goes in the same object; a change by a user is another matter.
                var expected = old.spec
                expected.keepAutoscaledCount(of: now.spec)
                if spec.replicas == seen.spec.replicas { spec.keepAutoscaledCount(of: now.spec) }
                guard now.spec == expected else {
                    throw SwarmError(
                        .conflict, "another client has changed it; deploy again to overwrite that change")
                }
                seen = now
                return now
            },
            write: { current throws(SwarmError) in
                try await client.updateService(current, to: spec, query: query, registryAuth: auth)
            })
    }
}
