import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Records which images tags mean now, with one lookup for each image however many services have it.
enum StackImages {
    private typealias Outcome = (lookup: TagLookup, need: ServiceLogin.Need)

    /// Returns what is known of each service's need for a login, by its name, and the services that keep an earlier
    /// image because a lookup has failed.
    static func pin(
        _ specs: inout StackSpecs, over state: StackState, _ invocation: Invocation
    ) async throws -> (needs: [String: ServiceLogin.Need], outdated: [String]) {
        let when: String = invocation.flag("resolve-image") ?? "always"
        let old: [String: ServiceSpec] = Dictionary(state.services.map { ($0.spec.name, $0.spec) }) { first, _ in
            first
        }
        var wanted: Set<String> = []
        var needs: [String: ServiceLogin.Need] = [:]
        var users: [String: [TaskSpec?]] = [:]
        for index in specs.services.indices {
            ImagePinning.complete(&specs.services[index].spec.taskTemplate)
            let spec: ServiceSpec = specs.services[index].spec
            guard let image = spec.taskTemplate.containerSpec?.image, ImageReference(image)?.digest == nil else {
                // A digest that the file does not have is that of a build, which nodes share.
                let isWritten: Bool = spec.labels?[StackLabel.image].flatMap { ImageReference($0)?.digest } != nil
                if isWritten, when != "never" { needs[spec.name] = .possible }
                continue
            }
            // The registry lists no platforms for a digest that is known.
            let lostPlatform: Bool = spec.taskTemplate.placement?.platforms == []
            users[image, default: []].append(lostPlatform ? nil : old[spec.name]?.taskTemplate)
            let label: String? = spec.labels?[StackLabel.image]
            let isChanged: Bool = old[spec.name].map { $0.labels?[StackLabel.image] != label } ?? true
            if when == "always" || when == "changed" && isChanged { wanted.insert(image) }
        }
        let mode = ServiceLogin.Mode(invocation.flags)
        let outcomes: [(String, Outcome)] = try await wanted.sorted().concurrentMap { [users] image in
            (image, try await TagLookup.run(image, over: users[image] ?? [], mode, invocation.client))
        }
        let lookups: [String: Outcome] = Dictionary(uniqueKeysWithValues: outcomes)
        var failures: [LookupWarning] = []
        for index in specs.services.indices {
            let spec: ServiceSpec = specs.services[index].spec
            guard let image = spec.taskTemplate.containerSpec?.image, let (lookup, need) = lookups[image] else {
                continue
            }
            needs[spec.name] = need
            let deployed: ServiceSpec? = old[spec.name]
            // What the file says of platforms is not for the registry to change.
            lookup.pin(&specs.services[index].spec.taskTemplate, over: deployed?.taskTemplate, keepsPlatforms: true)
            guard case .failed(let error) = lookup else { continue }
            let new: ServiceSpec = deployed.map { spec.reconciled(with: $0, networks: state.networks) } ?? spec
            failures.append(
                LookupWarning(
                    image: image, error: error, service: spec.name, deployed: deployed?.taskTemplate,
                    new: new.taskTemplate))
        }
        let lines: [String] = LookupWarning.lines(
            failures, isQuiet: invocation.isOn("quiet"), isHosted: invocation.hosted != nil)
        for line in lines { invocation.console.complain(line) }
        return (needs, failures.filter(\.keepsEarlierImage).map(\.service))
    }
}
