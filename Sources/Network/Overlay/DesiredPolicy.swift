package import LoadBalancer
package import SwarmCore

/// The allow lists and quarantines that a node enforces.
package struct DesiredPolicy: Sendable, Equatable {
    /// By network identifier: the networks on which a service has an allow list.
    package var networks: [String: ProtectedNetwork] = [:]
    /// The containers that are cut off from all their networks.
    package var quarantined: Set<String> = []

    package init() {}

    package var isEmpty: Bool { networks.isEmpty && quarantined.isEmpty }
}

/// The owners of one network's addresses, and their allow lists.
package struct ProtectedNetwork: Sendable, Equatable {
    package var endpoints = KeyedList<PolicyEndpoint>()
    package var lists = KeyedList<AllowList>()

    package init() {}
}

/// The task or standalone container that has an address.
package struct PolicyEndpoint: Sendable, Equatable, Identifiable {
    package let id: IPv4Address
    package var identity: PolicyIdentity
    /// The identifier of its allow list; nil if it accepts everybody.
    package var list: UInt32?

    package init(id: IPv4Address, identity: PolicyIdentity, list: UInt32? = nil) {
        (self.id, self.identity, self.list) = (id, identity, list)
    }
}

/// What a rule can name.
package enum PolicyIdentity: Sendable, Hashable, CustomStringConvertible {
    case anybody
    /// All services of a stack. The empty name stands for the services outside stacks.
    case stack(String)
    /// The name lacks the stack's prefix.
    case service(String, stack: String)
    /// Only `anybody` includes a standalone container.
    case container(String)

    /// The identity of the service with that full name.
    package init(service name: String, stack: String?) {
        let stack = stack ?? ""
        let isPrefixed = !stack.isEmpty && name.hasPrefix(stack + "_")
        self = .service(isPrefixed ? String(name.dropFirst(stack.count + 1)) : name, stack: stack)
    }

    /// The identity of a standalone container, or of a build, which counts as the service `build` of its stack.
    package init(containerNamed name: String) {
        self = name.lastIndex(of: "/").map { .service("build", stack: String(name[..<$0])) } ?? .container(name)
    }

    /// No user can give a container a name with a slash.
    package static func containerName(ofBuild id: String, stack: String?) -> String {
        (stack.map { $0 + "/" } ?? "") + "build-\(id.prefix(12))"
    }

    /// The stack that a service belongs to; nil for all other cases.
    package var enclosingStack: PolicyIdentity? {
        guard case .service(_, let stack) = self else { return nil }
        return .stack(stack)
    }

    /// As a rule writes it.
    package var description: String {
        switch self {
        case .anybody: "*"
        case .stack(let stack): stack + "/*"
        case .service(let name, let stack): stack.isEmpty ? name : stack + "/" + name
        case .container(let name): "container " + name
        }
    }
}

/// The sources that may connect to the tasks of a service. Its content never changes: other rules are another list.
package struct AllowList: Sendable, Equatable, Identifiable {
    package struct Ports: Sendable, Hashable {
        package var transport: TransportProtocol
        package var range: ClosedRange<UInt16>

        package init(_ transport: TransportProtocol, _ range: ClosedRange<UInt16>) {
            (self.transport, self.range) = (transport, range)
        }
    }

    package struct Grant: Sendable, Hashable, CustomStringConvertible {
        package var source: PolicyIdentity
        /// Nil is every port and protocol.
        package var ports: Ports?

        package init(_ source: PolicyIdentity, ports: Ports? = nil) { (self.source, self.ports) = (source, ports) }

        package var description: String {
            guard let ports else { return source.description }
            let last = ports.range.count > 1 ? "-\(ports.range.upperBound)" : ""
            return "\(source):\(ports.range.lowerBound)\(last)/\(ports.transport.rawValue)"
        }
    }

    /// Above zero.
    package let id: UInt32
    /// Without repetitions.
    package let grants: [Grant]

    package init(id: UInt32, grants: [Grant]) {
        (self.id, self.grants) = (id, grants.withoutRepeats)
    }
}
