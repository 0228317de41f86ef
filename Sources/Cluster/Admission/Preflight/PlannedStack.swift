package import Store
import SwarmCore
package import SwarmModel

/// A stack's services as they are stored, and as a deployment leaves them.
package struct PlannedStack: Sendable {
    /// The stored services, by name. A one-off command is none of them.
    package let deployed: [Service]
    /// The services of the stack's files, as the deployment leaves them.
    package let services: [ServiceSpec]
    /// Those of them that it does not write.
    package let kept: [Service]
    /// The names of the stored services that it removes, and does not create again.
    package let ended: [String]
    /// The stored services that are in no file, and are not removed either.
    let leftovers: [Service]

    /// Both have their names in lower case.
    private let byName: [String: ServiceSpec]
    private let gone: Set<String>

    /// `inFiles` and `removed` have the names of services. It is nil if the caller may not see the stack.
    package init?(
        _ name: String, inFiles: Set<String>, written: [ServiceSpec], removed: Set<String>, in store: ObjectStore,
        for principal: Principal
    ) {
        guard principal.covers(stack: name) else { return nil }
        let own: [ServiceSpec] = written.filter { stackName(in: $0.labels) == name }
        let names: Set<String> = Set(own.map(\.name))
        let stored: [Service] = store.services.sorted
            .filter { stackName(in: $0.spec.labels) == name && !$0.spec.isOneOff }.sorted {
                $0.spec.name < $1.spec.name
            }
        let untouched: [Service] = stored.filter { !names.contains($0.spec.name) && !removed.contains($0.spec.name) }
        let unchanged: [Service] = untouched.filter { inFiles.contains($0.spec.name) }
        let specs: [ServiceSpec] = own.filter { inFiles.contains($0.name) } + unchanged.map(\.spec)
        deployed = stored
        services = specs.sorted { $0.name < $1.name }
        kept = unchanged
        ended = stored.map(\.spec.name).filter { removed.contains($0) && !names.contains($0) }
        leftovers = untouched.filter { !inFiles.contains($0.spec.name) }
        byName = Dictionary(specs.map { ($0.name.lowercased(), $0) }) { first, _ in first }
        gone = Set(removed.map { $0.lowercased() })
    }

    func service(named name: String) -> ServiceSpec? { byName[name.lowercased()] }

    func removes(_ name: String) -> Bool { gone.contains(name.lowercased()) }
}
