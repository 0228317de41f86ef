import APITypes
import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Checks that the images of a stack's rollback still exist, before anything is changed.
enum RollbackImages {
    static let flag = Flag("no-image-check", .bool, "Roll back even if an image seems to be gone")

    /// Fails if an image is gone, and warns of those that nobody can vouch for.
    static func check(_ intent: StackIntent, revision: Int, _ invocation: Invocation) async throws {
        guard !invocation.isOn(flag.name) else { return }
        let specs: [ServiceSpec] = intent.plan.touchedServices.sorted().compactMap { intent.plan.services[$0] }
        let users: [[ServiceSpec]] = Dictionary(grouping: specs) { $0.taskTemplate.containerSpec?.image ?? "" }
            .sorted { $0.key < $1.key }.map(\.value)
        var (errors, warnings): (Set<String>, Set<String>) = ([], [])
        await withTaskGroup(of: (String, ImageAvailabilityReport).self) { group in
            var (rest, underWay) = (users[...], 0)
            while true {
                while underWay < StackDeployment.requestsMax, let services = rest.popFirst() {
                    let names: String = services.map(\.name).joined(separator: ", ")
                    let auth: String? = intent.logins[services[0].name]
                    group.addTask { (names, await report(on: services[0], auth: auth, invocation)) }
                    underWay += 1
                }
                guard let (names, report) = await group.next() else { break }
                underWay -= 1
                if let error = report.error { errors.insert("service \(names): \(error)".printable) }
                if let warning = report.warning { warnings.insert(warning.printable) }
            }
        }
        for warning in warnings.sorted() { invocation.console.complain(warning) }
        guard !errors.isEmpty else { return }
        let lines: [String] =
            ["revision \(revision) of stack \(intent.specs.namespace) cannot be deployed:"] + errors.sorted()
            + ["Nothing was changed. Choose another revision with --to, or skip this check with --\(flag.name)."]
        throw CommandFailure(lines.joined(separator: "\n"))
    }

    private static func report(
        on spec: ServiceSpec, auth: String?, _ invocation: Invocation
    ) async -> ImageAvailabilityReport {
        do throws(SwarmError) {
            let answer: JSONValue = try JSONValue(
                parsing: await invocation.client.post(
                    "/swarmd/image-availability", body: spec, headers: auth.map { [("X-Registry-Auth", $0)] } ?? []))
            return ImageAvailabilityReport(error: answer["Error"]?.text, warning: answer["Warning"]?.text)
        } catch {
            // Docker Engine lacks the route, and a viewer may ask for a dry run.
            let reason: String = EngineRefusal.isUnknownRoute(error) ? "this daemon cannot do that" : error.description
            return ImageAvailabilityReport(warning: "did not check that the images still exist: \(reason)")
        }
    }
}
