import APITypes
import Admission
import Store
import SwarmCore
import SwarmModel

/// Asks the registries, the scanners and the nodes about the images that a rehearsal writes.
struct RehearsedImages: Sendable {
    private static let maximumLookups: Int = 8

    let logins: [String: String]
    let principal: Principal
    let api: NodeAPI

    /// Verifies the images under the image policies. An image that cannot be verified is refused, as by its write.
    func refusals(of specs: [ServiceSpec], in store: ObjectStore) async -> [ChangeFinding] {
        guard ImagePolicyPresence.hasPolicies(in: store),
            let gate = api.node.feature(ImagePolicyFeature.self)?.services
        else { return [] }
        var found: [ChangeFinding] = []
        for spec in specs {
            do throws(SwarmError) { try await gate.review(spec, registryAuth: logins[spec.name], for: principal) } catch
            {
                found.append(ChangeFinding(.refusal, .image, service: spec.name, "service \(spec.name): \(error)"))
            }
        }
        return found
    }

    /// Refuses the images that are gone, and warns of those that nobody can vouch for.
    func availability(of specs: [ServiceSpec], in store: ObjectStore) async -> [ChangeFinding] {
        let users: [[ServiceSpec]] = Array(Dictionary(grouping: specs) { $0.taskTemplate.containerSpec?.image }.values)
        var found: [ChangeFinding] = []
        await withTaskGroup(of: ChangeFinding?.self) { group in
            for (index, services) in users.enumerated() {
                if index >= Self.maximumLookups, let finding = await group.next() ?? nil { found.append(finding) }
                group.addTask { await availability(ofImageOf: services, in: store) }
            }
            for await case let finding? in group { found.append(finding) }
        }
        return found.sorted { $0.subject.description < $1.subject.description }
    }

    private func availability(ofImageOf services: [ServiceSpec], in store: ObjectStore) async -> ChangeFinding? {
        guard let first = services.first else { return nil }
        let login: String? = ImageQuestion(first, login: logins[first.name], in: store).login
        let report: ImageAvailabilityReport = await RollbackImageCheck(api: api).report(
            on: first, login: login, in: store)
        let names: [String] = services.map(\.name)
        guard let reason = report.error else {
            return report.warning.map {
                ChangeFinding(.warning, .imageAvailability, about: .service(first.name), services: names, $0)
            }
        }
        return ChangeFinding(
            .refusal, .imageAvailability, about: .service(first.name), services: names,
            "service \(names.joined(separator: ", ")): \(reason)",
            remedy: "Or choose another revision with --to, or skip this check with --no-image-check")
    }
}
