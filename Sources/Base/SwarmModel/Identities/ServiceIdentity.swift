import SwarmCore

/// The name in a service's certificates and tokens.
package struct ServiceIdentity: Sendable, Equatable {
    /// Where a container finds its files.
    package static let directory: String = "/run/identity"
    /// The kind of resource that holds the signing keys.
    package static let keysKind: String = "identity-keys"

    package let stack: String?
    /// Without the stack's prefix.
    package let service: String

    package init(service name: String, stack: String?) {
        self.stack = stack == "" ? nil : stack
        service = self.stack.map { String(name.trimmingPrefix($0 + "_")) } ?? name
    }

    package init(_ spec: ServiceSpec) { self.init(service: spec.name, stack: spec.labels?[StackLabel.namespace]) }

    package var path: String { (stack.map { "/stack/" + $0 } ?? "") + "/service/" + service }

    package func uri(inCluster id: String) -> String { "spiffe://" + id + path }

    /// A stack's name is only a label, which could hold a slash or a wildcard.
    package var problem: String? {
        guard let stack, (try? NameRule.checkFile(stack)) == nil else { return nil }
        return "the stack's name cannot be part of an identity. Use up to 64 letters and digits, with '.', '_' or '-' "
            + "between them"
    }

    static func problems(of spec: ServiceSpec) -> [String] {
        let prefix: String = ServiceOptionTable.prefix
        guard spec.options.containerIdentity else {
            guard spec.options.identityAudience != nil else { return [] }
            return ["\(prefix)identity.audience needs an identity: set container.identity=true too"]
        }
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        var targets: [String] = (container?.mounts ?? []).compactMap(\.target)
        targets += (container?.secrets ?? []).compactMap(\.file?.name).filter { $0.hasPrefix("/") }
        targets += (container?.configs ?? []).compactMap(\.file?.name)
        var reasons: [String] = targets.map { ContainerPath.normalized("/" + $0) }
            .filter { ($0 + "/").hasPrefix(directory + "/") }
            .map { "it mounts \(directory), where the service has \($0). Choose another target" }
        if let problem = ServiceIdentity(spec).problem { reasons.append(problem) }
        return reasons.map { "\(prefix)container.identity cannot be used: \($0)" }
    }
}
