import Compose
import Jobs
import SwarmClient
import SwarmCore
import SwarmModel

/// Checks a stack's scheduled jobs together, which the daemon cannot: it gets the services one by one.
enum StackJobReview {
    /// Returns the refusals.
    static func errors(_ intent: StackIntent, _ client: EngineClient) async throws -> [String] {
        let jobs = intent.specs.services.map(\.spec).filter { !JobSpecCheck.labels(of: $0).isEmpty }
        guard !jobs.isEmpty else { return [] }
        let known = try await specs(after: intent, ancestorsOf: jobs, client)
        var (errors, zones): ([String], Set<String>) = ([], ["UTC"])
        for spec in jobs {
            do throws(SwarmError) {
                try JobSpecCheck.check(spec)
                _ = try JobSpecCheck.checkParents(of: spec, isStackComplete: true) { known[$0.lowercased()] }
                guard zones.insert(spec.options.cronTimezone).inserted else { continue }
                _ = try await client.json(
                    "/swarmd/schedule", ["schedule": "@daily", "timezone": spec.options.cronTimezone])
            } catch {
                guard !EngineRefusal.isUnknownRoute(error) else { continue }
                guard error.code == .invalidArgument else { throw error }
                errors.append("service \(spec.name): \(error.message)")
            }
        }
        return errors
    }

    /// By lower-cased name, the stack's services as the deployment leaves them, and the jobs' ancestors outside it.
    private static func specs(
        after intent: StackIntent, ancestorsOf jobs: [ServiceSpec], _ client: EngineClient
    ) async throws -> [String: ServiceSpec] {
        var known = Dictionary(intent.specs.services.map { ($0.spec.name.lowercased(), $0.spec) }) { first, _ in first }
        let removed = intent.plan.changes.filter { $0.kind == .service && $0.action == .remove }
        var seen = Set(removed.map { $0.name.lowercased() }).union(known.keys)
        var names = jobs.flatMap(\.parentJobNames)
        while let name = names.popLast() {
            guard seen.insert(name.lowercased()).inserted else { continue }
            do throws(SwarmError) {
                let spec = try await client.service(name).spec
                known[spec.name.lowercased()] = known[spec.name.lowercased()] ?? spec
                names += spec.parentJobNames
            } catch { guard error.code == .notFound else { throw error } }
        }
        return known
    }
}
